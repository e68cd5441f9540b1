// Asking the operator for something. Its own planner shows the steps first.
import { call, type StoreCluster, useLoad } from "./api";
import { Await, Dialog, Field, Head } from "./parts";
import { t } from "./text";

export interface Action {
  action: "scale" | "move-leader" | "replace" | "backup";
  replicas?: number;
  member?: string;
  schedule?: string;
}

interface Plan {
  outcome?: string;
  summary?: string;
  lowestFailuresTolerated?: number;
  volumesDeleted?: string[];
  notes?: string[];
  destination?: string;
  steps?: { action: string; target: string; failuresTolerated?: number; why: string }[];
}

export function Actions({
  action,
  change,
  cluster,
}: {
  action: Action;
  change: (action?: Action) => void;
  cluster: StoreCluster;
}) {
  const { generation, name } = cluster.metadata;
  const unchanged =
    action.action === "scale" && (action.replicas === cluster.spec.replicas || Number.isNaN(action.replicas));
  const plan = useLoad(async () => (unchanged ? null : call<Plan>("plan", action)), [action, generation]);
  const words = t();
  return (
    <Dialog
      wide
      title={words.actions[action.action](action.member ?? name)}
      close={() => change()}
      verb={words.apply}
      danger={!!plan.data?.volumesDeleted?.length || (plan.data?.lowestFailuresTolerated ?? 0) < 0}
      disabled={!plan.data || plan.data.outcome === "Rejected"}
      submit={() => call("perform", { ...action, generation }).then(() => change())}
    >
      {action.action === "scale" && (
        <Field
          label={words.members}
          type="number"
          value={Number.isNaN(action.replicas) ? "" : String(action.replicas)}
          set={(text) => change({ ...action, replicas: parseInt(text) })}
        />
      )}
      <Await on={plan}>
        {(data) =>
          !data ? (
            <p class="empty">{words.chooseSize}</p>
          ) : data.destination ? (
            <p>
              {words.willBackUp} <code>{data.destination}</code>
            </p>
          ) : (
            <>
              <p class={"note " + ((data.lowestFailuresTolerated ?? 1) < 1 ? "warn" : "")}>
                {data.lowestFailuresTolerated !== undefined && words.meanwhile(data.lowestFailuresTolerated)}{" "}
                {data.volumesDeleted?.length
                  ? words.volumesDeleted(data.volumesDeleted.join(", "))
                  : words.noVolumeDeleted}
                {[...(data.outcome === "Done" ? [] : [data.summary]), ...(data.notes ?? [])].map((note) => (
                  <small lang="en">{note}</small>
                ))}
              </p>
              <div class="scroll" tabIndex={0} role="group" aria-label={words.step}>
                <table>
                  <Head names={[words.step, words.target, words.failuresTolerated, words.why]} numeric={[2]} />
                  <tbody lang="en">
                    {data.steps?.map((step) => (
                      <tr>
                        <td>{step.action}</td>
                        <td>{step.target}</td>
                        <td class="number">{step.failuresTolerated}</td>
                        <td class="dim wrap">{step.why}</td>
                      </tr>
                    ))}
                  </tbody>
                </table>
              </div>
            </>
          )
        }
      </Await>
    </Dialog>
  );
}
