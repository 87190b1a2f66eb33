// The tables of `pintle top`, from /page/top.
import { h } from "/page/dom.js";
import { bytes, count, duration, plural, rate, UNKNOWN } from "/page/format.js";
import { card, describeError, inKeyOrder, note, table } from "/page/widgets.js";

const MAX_ROWS = 8;

// A ~ marks an estimate.
const number = (title, field, format, more = "") => ({
  title,
  class: `number ${more}`,
  cell: (row) => ((row[field] ?? null) === null ? UNKNOWN : `${row.estimated?.includes(field) ? "~" : ""}${format(row[field])}`),
});
const text = (title, cell, more = "") => ({ title, class: `wrap ${more}`, cell });
const percent = (cores) => `${rate(100 * cores)}%`;
const withDetail = (main, detail) => [main, detail && h("span", { class: "muted detail" }, inKeyOrder(detail))];

function clientOf({ api, user, host, address, userAgent }) {
  host ??= address.replace(/:\d+$/, "");
  return h("span", { title: `${address} ${userAgent}` }, inKeyOrder(!user ? host : api === "etcd" ? `${user}@${host}` : user));
}

const rowsCard = (id, title, aside, rows, columns, empty) =>
  card(id, title, aside, rows?.length ? table(columns, rows.slice(0, MAX_ROWS), () => undefined) : note(rows ? empty : "Counting…"));

const sizes = [number("Live", "liveBytes", bytes), number("History", "historyBytes", bytes)];

export function clientCards({ members, clients, bursts, slowRequests }) {
  const missing = members.filter((member) => member.error).map((member) => member.name);
  const scope = missing.length > 0 ? `Without ${missing.join(", ")}` : "All members";
  return [
    rowsCard("clients", "Busiest clients", `${scope}, last 15 to 30 s`, clients, [
      text("Client, and a recent request", (row) => withDetail(clientOf(row), row.request)),
      number("Per s", "requestsPerSecond", rate),
      number("Bytes/s", "bytesPerSecond", bytes),
      number("CPU", "cpuCores", percent),
      number("Watches", "watches", count, "optional"),
    ], "No requests."),
    rowsCard("slow", "Slowest requests", `${scope}, last 5 minutes`, slowRequests, [
      text("Client and request", (row) => withDetail(clientOf(row), row.request), "half"),
      number("Took", "seconds", duration),
      text("Where the time went", (row) =>
        withDetail(row.time, `${row.estimated.length > 0 ? "~" : ""}${plural(row.count, "time")} on ${row.member}, last ${count(row.ageSeconds)} s ago`)),
    ], "No slow requests."),
    bursts.length > 0 && rowsCard("bursts", "Earlier bursts", "Each client's busiest 15 s of the last 10 minutes", bursts, [
      text("Client, and one of its requests", (row) => withDetail(clientOf(row), row.request)),
      number("Requests", "requests", count),
      number("Bytes", "bytes", bytes),
      { title: "Ended", class: "number", cell: (row) => withDetail(`${count(row.ageSeconds)} s ago`, `on ${row.member}`) },
    ]),
  ];
}

export function keyCards({ store }) {
  const name = (title) => text(title, (row) => inKeyOrder(row.name || "(other keys)"));
  return [
    rowsCard("written", "Most written keys", "Last 30 s", store?.writtenKeys,
      [name("Key"), number("Per s", "writesPerSecond", rate), number("Bytes/s", "bytesPerSecond", bytes)], "No writes."),
    rowsCard("keys", "Largest keys", "", store?.largestKeys, [name("Key"), number("Versions", "versions", count, "optional"), ...sizes], "No keys."),
    rowsCard("prefixes", "Largest key prefixes", "", store?.largestPrefixes, [name("Prefix"), number("Keys", "keys", count), ...sizes], "No keys."),
    store?.largestNamespaces.length > 0 &&
      rowsCard("namespace-sizes", "Largest namespaces", "", store.largestNamespaces, [name("Namespace"), number("Keys", "keys", count), ...sizes]),
  ];
}

export const unavailableCard = (error) => card("clients", "Clients, keys and slow requests", "",
  note(error.denied ? "Only an administrator can see them." : describeError(error)));
