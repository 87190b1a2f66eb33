// What /page/overview means: the members' states, and the alerts. The cluster's findings are the server's (server/health).
import { count, plural } from "/page/format.js";

const MAX_NORMAL_LAG = 1000; // entries in flight under load

export const memberName = (overview, id) => overview.members.find((member) => member.id === id)?.name || id;

export function memberState(overview, member) {
  if (member.answers === undefined) return { level: "neutral", text: "Checking…" };
  if (!member.answers) return { level: "bad", text: "Unreachable" };
  if (overview.leader === "") return { level: "warn", text: "Reachable" }; // the commit index is unknown
  if (member.behind === undefined) return { level: "neutral", text: "Reachable" };
  return member.behind < MAX_NORMAL_LAG ? { level: "good", text: "In sync" } : { level: "warn", text: "Lagging" };
}

// Its colour is only that of the members. Alerts have their own badge.
export function clusterState(overview) {
  if (overview.leader === "") return { level: "bad", text: "No leader" };
  const leader = `Leader ${memberName(overview, overview.leader)}`;
  if (overview.members.some((member) => member.answers === undefined)) return { level: "neutral", text: leader };
  const inSync = overview.members.filter((member) => memberState(overview, member).level === "good").length;
  return { level: inSync < overview.members.length ? "warn" : "good", text: `${leader} · ${inSync} of ${overview.members.length} in sync` };
}

export const alertsState = (alerts) =>
  alerts.length > 0 && { level: alerts.some(({ level }) => level === "bad") ? "bad" : "warn", text: plural(alerts.length, "alert") };

const bad = (text) => ({ level: "bad", text });
const warn = (text) => ({ level: "warn", text });

function failedRequests({ seconds, etcd, api }) {
  const errors = [...etcd, ...api].reduce((sum, kind) => sum + kind.errors, 0);
  return errors > 0 && warn(`${plural(errors, "request")} failed in the last ${count(seconds)} s.`);
}

// A message that begins with a name, such as a member's, keeps its spelling.
const alertOf = ({ severity, subject, message, advice }) => (severity === "problem" ? bad : warn)(
  `${subject && message.startsWith(`${subject} `) ? message : message[0].toUpperCase() + message.slice(1)}. ${advice}`);

// `top` has the findings about space, disks and latency with their causes. Only an administrator gets it.
export function alertsOf(overview, top) {
  const { watches } = overview;
  const findings = top ? [...overview.findings.filter(({ topic }) => topic !== "space" && topic !== "disk"), ...top.findings] : overview.findings;
  return [
    ...findings.map(alertOf),
    overview.leader !== "" && overview.behind && bad("This member is catching up. What it shows may be out of date."),
    overview.leader === "" && overview.servesApi && warn("Objects are read from this member's own copy, which may be out of date."),
    failedRequests(overview.requests),
    watches.slow > 0 && warn(`${plural(watches.slow, "watch is", "watches are")} falling behind: the client reads events ` +
      "more slowly than they are written. Restart it, or have it watch fewer keys."),
  ].filter(Boolean);
}
