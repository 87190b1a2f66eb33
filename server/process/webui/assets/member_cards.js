// The overview's tables of members, requests and storage.
import { memberState } from "/page/cluster_health.js";
import { h } from "/page/dom.js";
import { bytes, count, latency, plural, rate, UNKNOWN } from "/page/format.js";
import { badge, card, facts, note, table } from "/page/widgets.js";

const MAX_REQUEST_KINDS = 8;

function roleOf(overview, member) {
  if (member.id === overview.leader) return "leader";
  if (member.joining) return "joining";
  if (member.learner) return "learner";
  return member.answers && overview.leader ? "follower" : "voter";
}

// Without a leader the commit index is unknown, and so is the lag.
const lagOf = (overview, { behind }) => (behind === undefined || overview.leader === "" ? UNKNOWN : count(behind));

export function membersCard(overview) {
  const members = [...overview.members].sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  return card("members", "Members", "",
    table([
      { title: "Name", cell: (member) => h("span", { title: member.urls.join(" ") }, member.name || member.id) },
      { title: "Role", cell: (member) => roleOf(overview, member) },
      { title: "Status", cell: (member) => badge(memberState(overview, member)) },
      { title: "Lag", class: "number", cell: (member) => h("span", { title: "Committed entries not yet applied" }, lagOf(overview, member)) },
      { title: "Store", class: "number optional", cell: (member) => (member.dbSize === undefined ? UNKNOWN : bytes(member.dbSize)) },
      { title: "Release", class: "number", cell: (member) => h("span", { title: member.commit }, member.release ?? UNKNOWN) },
    ], members, (member) => member.id),
    note(`${plural(overview.leaderChanges, "leader election")} seen since this member started.`,
      overview.elections.length > 0 && " Dashed lines in the charts mark the recent ones."));
}

export function requestsCard({ requests: { seconds, etcd, api, missing = [] }, watches }) {
  const named = (kinds, prefix) => kinds.map((kind) => ({ ...kind, name: `${prefix} ${kind.name}` }));
  const kinds = [...named(etcd, "etcd"), ...named(api, "Kubernetes")];
  const shown = kinds.sort((a, b) => b.errors - a.errors || b.count - a.count).slice(0, MAX_REQUEST_KINDS)
    .sort((a, b) => a.name.localeCompare(b.name));
  const failures = (number, level) => h("span", { class: number > 0 && level }, count(number));
  const scope = missing.length > 0 ? `Without ${missing.join(", ")}` : "All members";
  return card("requests", "Requests", seconds > 0 && `${scope}, last ${count(seconds)} s`,
    kinds.length === 0 ? note(seconds > 0 ? "No requests completed." : "Measuring…") : table([
      { title: "Kind", class: "nowrap", cell: (kind) => kind.name },
      { title: "Per s", class: "number", cell: (kind) => rate(kind.count / seconds) },
      { title: "p50", class: "number optional", cell: (kind) => latency(kind.p50, kind.range) },
      { title: "p99", class: "number", cell: (kind) => latency(kind.p99, kind.range) },
      { title: "Failed", class: "number", cell: (kind) => failures(kind.errors, "bad") },
      { title: "Rejected", class: "number optional", cell: (kind) => failures(kind.rejected, "warn") },
    ], shown, (kind) => kind.name),
    kinds.length > shown.length && note(`${plural(kinds.length - shown.length, "more kind")} not shown.`),
    note(`${plural(watches.open, "open watch", "open watches")}, ${count(watches.slow)} slow.`));
}

export function storageCard({ store, archive }) {
  const measured = (number) => (number === undefined ? "not measured" : bytes(number));
  const meter = () => h("meter", { value: store.bytes / store.quota, high: 0.8, optimum: 0, "aria-label": "Share of the quota" });
  return card("storage", "Storage", "This member", facts([
    ["Store", store.quota > 0 ? [`${bytes(store.bytes)} of the ${bytes(store.quota)} quota`, meter()] : bytes(store.bytes)],
    ["On disk", [measured(store.diskBytes), h("span", { class: "muted" }, " with the WAL and reserved space")]],
    ["Disk free", measured(store.diskFree)],
    ["Revision", count(store.revision)],
    ["Archive", archive],
  ]));
}
