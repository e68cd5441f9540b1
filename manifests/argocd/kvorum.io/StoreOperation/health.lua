-- The health of a StoreOperation for Argo CD, by its conditions Stalled and Ready.
local conditions = {}
for _, condition in ipairs((obj.status or {}).conditions or {}) do
  conditions[condition.type] = condition
end

local ready = conditions["Ready"]
if ready == nil then
  return { status = "Progressing", message = "the operator has not seen this spec yet" }
end
if conditions["Stalled"].status == "True" then
  return { status = "Degraded", message = ready.message }
end
if ready.status == "True" then
  return { status = "Healthy", message = ready.message }
end
return { status = "Progressing", message = ready.message }
