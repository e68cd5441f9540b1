// All clusters at a glance, and one in detail. The operator's part comes from Kubernetes, the rest from the members.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Actions, type Action } from "./Actions";
import { type Answer, call, type MemberStatus, settings, type StoreCluster, type Survey, useLoad } from "./api";
import { Backups, type Backup, type Schedule } from "./Backups";
import { Await, Head, Icon, number, Problem, Relative, size } from "./parts";
import { Plots } from "./Plots";
import { link } from "./route";
import { t } from "./text";

interface Described {
  cluster: StoreCluster;
  view: { next: string; details: string[] };
  access: { endpoint: string; tls: boolean; needsCertificate: boolean; auth: boolean };
  zones: Record<string, string>;
  events: {
    type: string;
    reason: string;
    message: string;
    lastTimestamp?: string;
    metadata: { uid: string; creationTimestamp: string };
  }[];
  schedules: Schedule[];
  backups: Backup[];
}

function Health({ health = "Unknown" }: { health?: string }) {
  const tone = { Healthy: "good", Progressing: "busy", Degraded: "warn", Stalled: "bad", Unavailable: "bad" }[health];
  return <span class={"pill " + (tone ?? "")}>{t().health[health] ?? health}</span>;
}

const quorum = (voters: number) => Math.floor(voters / 2) + 1;

/** How many voters are healthy, and what the next failure would do. */
function outlook(healthy: number, voters: number, spare: number, restarting?: string): string {
  const words = t();
  const effect =
    spare > 0
      ? words.tolerates(spare)
      : healthy > quorum(voters)
        ? words.sharedFailureStops
        : restarting
          ? words.failureStopsMeanwhile
          : words.nextFailureStops;
  return words.healthyVoters(healthy, voters, restarting) + effect;
}

/** A member that is away as planned is not shown as down. */
const isDown = (member: MemberStatus) => !member.healthy && !member.restarting;

function tolerance({ status }: StoreCluster): string {
  const restarting = status?.members?.find((member) => member.restarting)?.name;
  return status?.failuresTolerated !== undefined
    ? outlook(status.readyReplicas!, status.votingReplicas!, status.failuresTolerated, restarting)
    : status?.health === "Hibernated"
      ? t().hibernated
      : status?.health === "Unavailable"
        ? t().noQuorum
        : t().notAvailable;
}

export function Clusters() {
  const clusters = useLoad(() => call<StoreCluster[]>("clusters"), [], 2000);
  const words = t();
  return (
    <div class="page">
      <h1>{words.clusters}</h1>
      <Await on={clusters}>
        {(all) =>
          all.length === 0 ? (
            <p class="empty">{words.noClusters}</p>
          ) : (
            <table>
              <Head
                names={[
                  words.name,
                  words.namespace,
                  words.state,
                  words.members,
                  words.faultTolerance,
                  words.roles.Leader,
                  words.version,
                ]}
              />
              <tbody>
                {all.map((each) => (
                  <tr key={each.metadata.namespace + "/" + each.metadata.name}>
                    <td>
                      <a class="strong" href={link({ cluster: each.metadata.namespace + "/" + each.metadata.name })}>
                        {each.metadata.name}
                      </a>
                    </td>
                    <td>{each.metadata.namespace}</td>
                    <td>
                      <Health health={each.status?.health} />
                    </td>
                    <td>
                      {each.status?.members?.map((member) => (
                        <span
                          role="img"
                          aria-label={member.name}
                          title={member.name}
                          class={"dot " + (isDown(member) ? "down" : member.restarting ? "restarting" : member.role)}
                        />
                      ))}
                    </td>
                    <td>{tolerance(each)}</td>
                    <td>{each.status?.leader}</td>
                    <td>{each.status?.version}</td>
                  </tr>
                ))}
              </tbody>
            </table>
          )
        }
      </Await>
    </div>
  );
}

export function Cluster({ login }: { login: ComponentChildren }) {
  const { operated, readOnly } = settings.value!;
  const described = useLoad(async () => (operated ? call<Described>("cluster") : null), [], 1000);
  const survey = useLoad(() => call<Survey>("members"), [], 1000);
  const [action, setAction] = useState<Action>();
  const needsLogin = survey.failure?.kind === "LOGIN_NEEDED";
  if (needsLogin && !operated) return <>{login}</>;
  const known = described.data;
  const answers = survey.failure ? [] : (survey.data?.members ?? []);
  const members = known ? (known.cluster.status?.members ?? []) : answers.map((each) => asStatus(each, answers));
  const act = known && !readOnly ? setAction : undefined;
  const words = t();
  return (
    <div class="page">
      <Problem failure={described.failure} />
      <div class="headline">
        {known ? (
          <>
            <Health health={known.cluster.status?.health} />
            <h1>{tolerance(known.cluster)}</h1>
          </>
        ) : (
          <h1>{members.length ? unoperatedTolerance(members) : words.views.overview}</h1>
        )}
        <span class="gap" />
        {act && (
          <button onClick={() => act({ action: "scale", replicas: known!.cluster.spec.replicas })}>
            {words.scale}
          </button>
        )}
        {act &&
          known!.schedules.map(({ metadata: { name } }, _, all) => (
            <button onClick={() => act({ action: "backup", schedule: name })}>
              {words.backUpNow}
              {all.length > 1 && ` (${name})`}
            </button>
          ))}
      </div>
      {known && <OperatorNow {...known} />}
      {known && <Access {...known.access} />}
      {needsLogin ? (
        <p class="note">
          <a href={link({ view: "keys" })}>{words.logInForMore}</a>
        </p>
      ) : (
        known?.cluster.status?.health !== "Hibernated" && <Problem failure={survey.failure} />
      )}
      <Members members={members} answers={answers} zones={known?.zones} act={act} />
      {survey.data && <Plots survey={survey.data} />}
      {known ? (
        <div class="columns">
          <section>
            <h2>{words.events}</h2>
            {known.events.length === 0 && <p class="empty">{words.noEvents}</p>}
            <ol class="events" tabIndex={0} aria-label={words.events}>
              {known.events.map((event) => (
                <li key={event.metadata.uid} class={event.type}>
                  <Relative time={event.lastTimestamp ?? event.metadata.creationTimestamp} />
                  <b lang="en">{event.reason}</b>
                  <span lang="en">{event.message}</span>
                </li>
              ))}
            </ol>
          </section>
          <Backups schedules={known.schedules} backups={known.backups} />
        </div>
      ) : (
        !operated && <p class="empty">{words.noOperator}</p>
      )}
      {action && known && <Actions action={action} change={setAction} cluster={known.cluster} />}
    </div>
  );
}

function asStatus(member: Answer, all: Answer[]): MemberStatus {
  const leads = all.some((other) => other.leader === member.id);
  return {
    name: member.name || member.id,
    memberID: member.id,
    role: member.learner ? "Learner" : leads ? "Leader" : "Voter",
    healthy: member.leader !== "0",
  };
}

function unoperatedTolerance(members: MemberStatus[]): string {
  const voters = members.filter((member) => member.role !== "Learner");
  const healthy = voters.filter((member) => member.healthy).length;
  const spare = healthy - quorum(voters.length);
  // The console may reach only some members, as through a port-forward.
  if (spare < 0 && members.some((member) => member.role === "Leader")) return t().partlyReached(healthy, voters.length);
  return spare < 0 ? t().noQuorum : outlook(healthy, voters.length, spare);
}

/** What the operator does, why, and what comes next. Its own sentences are in English. */
function OperatorNow({ cluster: { status }, view }: Described) {
  const due = status?.members?.find((member) => member.replacementTime);
  const words = t();
  const details = view.details
    .filter((line) => !status?.change || !(line.includes(status.change.message) || line.startsWith("StoreOperation ")))
    .map((line) => line.replace(/^\w+: /, ""));
  if (status?.health === "Healthy" && details.length === 0)
    return (
      <p class="calm" role="status">
        {words.nothingToDo}
      </p>
    );
  return (
    <div role="status">
      <dl class={"now " + (status?.health === "Progressing" ? "busy" : status?.health === "Healthy" ? "" : "warn")}>
        {status?.change && (
          <>
            <dt>{words.now}</dt>
            <dd>
              <b>
                {words.changeTypes[status.change.type] ?? status.change.type} · {status.change.member}
              </b>{" "}
              <span class="dim" lang="en">
                {status.change.message}
              </span>
            </dd>
            <dt>{words.why}</dt>
            <dd lang="en">{status.change.cause}</dd>
          </>
        )}
        {details.length > 0 && (
          <>
            <dt>{words.findings}</dt>
            <dd lang="en">
              {details.map((line) => (
                <div>{line}</div>
              ))}
            </dd>
          </>
        )}
        <dt>{words.next}</dt>
        <dd>
          {due && !status?.change ? (
            <>
              {words.willReplace(due.name)}{" "}
              <b>
                <Relative time={due.replacementTime!} />
              </b>
            </>
          ) : view.next.startsWith("wait") ? (
            words.operatorGoesOn
          ) : (
            <span lang="en">{view.next}</span>
          )}
        </dd>
      </dl>
    </div>
  );
}

/** How applications connect. */
function Access({ endpoint, tls, needsCertificate, auth }: Described["access"]) {
  const words = t();
  return (
    <p class="facts access">
      <span class="dim">{words.endpoint}</span>
      <span class="mono">{endpoint}</span>
      <span class={"pill " + (tls ? "good" : "")}>
        {needsCertificate ? words.tlsWithCertificates : tls ? words.tlsOn : words.tlsOff}
      </span>
      <span class={"pill " + (auth ? "good" : "")}>{auth ? words.authOn : words.authOff}</span>
    </p>
  );
}

function Members({
  members,
  answers,
  zones,
  act,
}: {
  members: MemberStatus[];
  answers: Answer[];
  zones?: Record<string, string>;
  act?: (action: Action) => void;
}) {
  const newest = Math.max(0, ...answers.map((each) => each.applied));
  const place = (member: MemberStatus) => [zones?.[member.nodeName!], member.nodeName].filter(Boolean).join(" / ");
  const words = t();
  if (members.length === 0) return null;
  return (
    <ul class="members" aria-label={words.members}>
      {members
        .toSorted(
          (a, b) =>
            (zones?.[a.nodeName!] ?? "").localeCompare(zones?.[b.nodeName!] ?? "") ||
            a.name.localeCompare(b.name, "en", { numeric: true }),
        )
        .map((member) => {
          const answer = answers.find(
            (each) => each.answers && BigInt("0x" + each.id) === BigInt("0x" + (member.memberID ?? 0)),
          );
          const joining = member.role === "Learner" || member.role === "None";
          const lag = answer ? newest - answer.applied : 0;
          const votes = !joining;
          return (
            <li
              key={member.name}
              class={joining ? "joining" : isDown(member) ? "down" : member.restarting ? "restarting" : member.role}
            >
              <div class="line">
                <b>{member.name}</b>
                <span class="role">
                  {member.role === "Leader" && <Icon name="leader" />}
                  {votes && isDown(member)
                    ? words.down
                    : member.restarting
                      ? words.restarting
                      : words.roles[member.role]}
                </span>
              </div>
              <div class="line dim">
                <span>{place(member) || member.memberID}</span>
                <span>{answer?.version}</span>
              </div>
              <div class="bar">
                <i style={{ width: answer ? `${100 - Math.min(95, 16 * Math.log10(1 + lag))}%` : 0 }} />
              </div>
              <div class="line">
                {answer ? (
                  <>
                    <span>{lag ? words.behind(number(lag)) : words.upToDate}</span>
                    <span>{size(answer.bytes)}</span>
                  </>
                ) : (
                  <span lang={member.message && "en"}>
                    {member.message ??
                      (member.healthy
                        ? "\u00a0"
                        : member.restarting
                          ? words.restartsAsPlanned
                          : joining
                            ? words.starting
                            : words.noAnswer)}
                  </span>
                )}
              </div>
              {answer?.errors.map((error) => (
                <div class="alarm" lang="en">
                  {error}
                </div>
              ))}
              {act && votes && (
                <div class="tools">
                  {member.role === "Voter" && member.healthy && (
                    <button class="quiet" onClick={() => act({ action: "move-leader", member: member.name })}>
                      {words.makeLeader}
                    </button>
                  )}
                  <button class="quiet" onClick={() => act({ action: "replace", member: member.name })}>
                    {words.replace}
                  </button>
                </div>
              )}
            </li>
          );
        })}
    </ul>
  );
}
