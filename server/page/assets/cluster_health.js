// What /page/overview means: the members' states, and alerts with their remedies. Commands are in backticks.
import { bytes, count, plural } from "/page/format.js";

const MAX_NORMAL_LAG = 1000; // entries in flight under load

export const memberName = (overview, id) => overview.members.find((member) => member.id === id)?.name || id;

export function memberState(overview, member) {
  if (member.answers === undefined) return { level: "neutral", text: "Checking…" };
  if (!member.answers) return { level: "bad", text: "Unreachable" };
  if (overview.leader === "") return { level: "warn", text: "Reachable" }; // the commit index is unknown
  if (member.behind === undefined) return { level: "neutral", text: "Reachable" };
  return member.behind < MAX_NORMAL_LAG ? { level: "good", text: "In sync" } : { level: "warn", text: "Lagging" };
}

export function clusterState(overview) {
  if (overview.leader === "") return { level: "bad", text: "No leader" };
  const leader = `Leader ${memberName(overview, overview.leader)}`;
  if (overview.members.some((member) => member.answers === undefined)) return { level: "neutral", text: leader };
  const inSync = overview.members.filter((member) => memberState(overview, member).level === "good").length;
  const levels = alertsOf(overview).map(({ level }) => level);
  const level = levels.includes("bad") ? "bad" : levels.length > 0 || inSync < overview.members.length ? "warn" : "good";
  return { level, text: `${leader} · ${inSync} of ${overview.members.length} in sync` };
}

// A member that responds but reports no release is older than the first numbered one.
export const releaseOf = (member) => member.release ?? (member.answers ? "before 1.0.0" : undefined);

const votersOf = ({ members }) => members.filter((member) => !member.learner && !member.joining);

// A member that has not been checked yet counts as reachable.
function majorityIsReachable(overview) {
  const voters = votersOf(overview);
  return 2 * voters.filter((member) => member.answers !== false).length > voters.length;
}

// Every remedy that writes, such as replacing a member, deleting keys or disarming an alarm, needs this.
const hasQuorum = (overview) => overview.leader !== "" && majorityIsReachable(overview);

const AFTER_QUORUM = "This can be fixed only once the cluster has a quorum.";

function alarmRemedy(overview, type) {
  if (type === "NOSPACE") {
    return "Writes are rejected because the quota or the disk is full. " + (!hasQuorum(overview) ? AFTER_QUORUM :
      "Delete keys and compact, raise --quota-backend-bytes or free disk space, then run `etcdctl alarm disarm`.");
  }
  if (type !== "CORRUPT") return "See its log.";
  if (overview.members.length === 1) return "The store is corrupt. Restore a backup with `pintle snapshot restore FILE`.";
  return "The members' stores differ. The member's log names the one that diverged. " + (!hasQuorum(overview) ? AFTER_QUORUM :
    "If it does not repair itself, replace it with `pintle member replace NAME`.");
}

function noLeaderRemedy(overview) {
  if (majorityIsReachable(overview)) return "If an election does not succeed within seconds, check the network and the members' logs.";
  return "Start the members that are down, and check whether this one is cut off from the others. If a majority is lost for " +
    "good, run `pintle member recover` on the survivor with the newest data.";
}

function unreachableRemedy(overview, { id, name }) {
  if (!hasQuorum(overview)) return "Start it, or check the network.";
  if (!name) return `It was added but has never started. Start it, or remove it with \`etcdctl member remove ${id}\`.`;
  return `Start it. If its data is lost, run \`pintle member replace ${name}\` on its machine, or ` +
    `\`pintle member replace ${name} NAME=ADDRESS\` on a new one.`;
}

const bad = (text) => ({ level: "bad", text });
const warn = (text) => ({ level: "warn", text });

function failedRequests({ seconds, etcd, api }) {
  const errors = [...etcd, ...api].reduce((sum, kind) => sum + kind.errors, 0);
  return errors > 0 && warn(`${plural(errors, "request")} to this member failed in the last ${count(seconds)} s.`);
}

function mixedReleases(overview) {
  const releases = [...new Set(overview.members.map(releaseOf).filter(Boolean))];
  const names = (release) => overview.members.filter((member) => releaseOf(member) === release).map(({ id }) => memberName(overview, id));
  const allInSync = overview.members.every((member) => memberState(overview, member).level === "good");
  return releases.length > 1 && warn("The members run different releases: " +
    `${releases.map((release) => `${release} (${names(release).sort().join(", ")})`).join(" and ")}. ` +
    (allInSync ? "Finish the upgrade, one member at a time." : "Before you restart another member, make sure that all are in sync."));
}

export function alertsOf(overview) {
  const { store, alarms, watches } = overview;
  const name = (id) => memberName(overview, id);
  const nearQuota = store.quota > 0 && store.bytes > 0.8 * store.quota && !alarms.some(({ type }) => type === "NOSPACE");
  return [
    overview.leader !== "" && overview.behind && bad("This member is catching up. What it shows may be out of date."),
    overview.leader === "" && bad("No leader. Writes fail until a majority of the members can reach each other. " +
      noLeaderRemedy(overview) +
      (overview.servesApi ? " Objects are read from this member's own copy, which may be out of date." : "")),
    ...alarms.map(({ type, member }) => bad(`${type} alarm, raised by ${name(member)}. ${alarmRemedy(overview, type)}`)),
    ...overview.members.filter((member) => member.answers === false).map((member) =>
      bad(`${name(member.id)} is unreachable from ${name(overview.member)}. ${unreachableRemedy(overview, member)}`)),
    !store.usable && bad("This member is rebuilding its store from the other members. Use another member until it is done."),
    failedRequests(overview.requests),
    nearQuota && warn(`The store is at ${count((100 * store.bytes) / store.quota)}% of its quota, and writes are rejected at ` +
      `100%. ${hasQuorum(overview) ? "Delete keys and compact, or raise" : "Raise"} --quota-backend-bytes.`),
    mixedReleases(overview),
    store.diskFree < Math.max(0.05 * store.diskCapacity, 5e8) &&
      warn(`The disk has ${bytes(store.diskFree)} free, and writes are rejected below 16 MiB. Free some space.`),
    watches.slow > 0 && warn(`${plural(watches.slow, "watch is", "watches are")} falling behind: the client reads events ` +
      "more slowly than they are written. Restart it, or have it watch fewer keys."),
  ].filter(Boolean);
}
