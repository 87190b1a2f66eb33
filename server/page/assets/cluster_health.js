// What /page/overview means: the members' states, and alerts with their remedies.
import { bytes, count, plural } from "/page/format.js";

const MAX_NORMAL_LAG = 1000; // entries in flight under load

export const memberName = (overview, id) => overview.members.find((member) => member.id === id)?.name || id;

export function memberState(overview, member) {
  if (member.answers === undefined) return { level: "neutral", text: "Checking…" };
  if (!member.answers) return { level: "bad", text: "Unreachable" };
  if (overview.leader === "") return { level: "warn", text: "Reachable" }; // the commit index is unknown
  if (member.behind === undefined) return { level: "neutral", text: "Reachable" };
  return member.behind < MAX_NORMAL_LAG ? { level: "good", text: "In sync" } : { level: "warn", text: `${count(member.behind)} entries behind` };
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

const ALARM_REMEDIES = {
  NOSPACE: "Writes are rejected because the quota or the disk is full. Delete keys and compact, raise --quota-backend-bytes " +
    "or free disk space, then run etcdctl alarm disarm.",
  CORRUPT: "The members' stores differ. The member's log names the one that diverged. Replace it if it does not repair itself.",
};

const bad = (text) => ({ level: "bad", text });
const warn = (text) => ({ level: "warn", text });

function failedRequests({ seconds, etcd, api }) {
  const errors = [...etcd, ...api].reduce((sum, kind) => sum + kind.errors, 0);
  return errors > 0 && warn(`${plural(errors, "request")} to this member failed in the last ${count(seconds)} s.`);
}

export function alertsOf(overview) {
  const { store, alarms, watches } = overview;
  const name = (id) => memberName(overview, id);
  const nearQuota = store.quota > 0 && store.bytes > 0.8 * store.quota && !alarms.some(({ type }) => type === "NOSPACE");
  return [
    overview.leader !== "" && overview.behind && bad("This member is catching up. What it shows may be out of date."),
    overview.leader === "" && bad("No leader. Writes fail until a majority of the members can reach each other. Start the " +
      "members that are down, then check the network." +
      (overview.servesApi ? " Objects are read from this member's own copy, which may be out of date." : "")),
    ...alarms.map(({ type, member }) => bad(`${type} alarm, raised by ${name(member)}. ${ALARM_REMEDIES[type] ?? "See its log."}`)),
    ...overview.members.filter((member) => member.answers === false).map(({ id }) =>
      bad(`${name(id)} is unreachable from ${name(overview.member)}. Start it, or replace it if its data is lost.`)),
    !store.usable && bad("This member is rebuilding its store from the other members. Use another member until it is done."),
    failedRequests(overview.requests),
    nearQuota && warn(`The store is at ${count((100 * store.bytes) / store.quota)}% of its quota, and writes are rejected at ` +
      "100%. Delete keys and compact, or raise --quota-backend-bytes."),
    store.diskFree < Math.max(0.05 * store.diskCapacity, 5e8) &&
      warn(`The disk has ${bytes(store.diskFree)} free, and writes are rejected below 16 MiB. Free some space.`),
    watches.slow > 0 && warn(`${plural(watches.slow, "watch is", "watches are")} falling behind: the client reads events ` +
      "more slowly than they are written. Restart it, or have it watch fewer keys."),
  ].filter(Boolean);
}
