// The first view: charts, the member's tables, and the workloads that need attention.
import { historyCharts } from "/page/charts.js";
import { h, render } from "/page/dom.js";
import { membersCard, requestsCard, storageCard } from "/page/member_cards.js";
import { clientCards, keyCards, unavailableCard } from "/page/top_cards.js";
import { card, note } from "/page/widgets.js";
import { workloadsPanel } from "/page/workloads_panel.js";

// The web UI sends requests only to its own origin, so on the etcd port it links to the API port.
function apiPortCard({ apiSecure, apiPort }) {
  const href = `${apiSecure ? "https" : "http"}://${location.hostname}:${apiPort}/`;
  return card("workloads", "Workloads", "", note("See the ", h("a", { href }, "web UI on the Kubernetes API port"), "."));
}

export function overviewView(member, query, signal) {
  const charts = historyCharts(signal);
  const chartRow = h("div", { class: "charts from-member" }, charts.map((chart) => chart.element));
  const [requests, side, workloads] = [h("div", { class: "stack from-member" }), h("div", { class: "stack from-member" }), h("div")];
  if (member.servesApi) workloads.append(workloadsPanel(query.namespace, signal));
  const top = h("div", { id: "top", class: "cards from-member" });
  const denied = note("Members, alerts and charts need the permission to get /page/overview.");
  denied.hidden = true;
  const view = h("div", { id: "overview", class: "stack" },
    chartRow, h("div", { class: "columns" }, side, h("div", { class: "stack" }, workloads, requests)), top, denied);
  member.subscribe(({ data: overview, time, stale, error: overviewError, top: { data: tables, error, stale: tablesAreStale } = {} }) => {
    denied.hidden = !overviewError?.forbidden;
    top.hidden = !overview;
    top.classList.toggle("faded", Boolean(tablesAreStale));
    render(top, tables ? [clientCards(tables), keyCards(tables)] : error && unavailableCard(error));
    view.classList.toggle("member-stale", Boolean(stale));
    chartRow.hidden = side.hidden = requests.hidden = !overview;
    workloads.hidden = !member.servesApi && !overview?.apiPort;
    if (!overview) return;
    for (const chart of charts) chart.update(overview, time);
    render(side, membersCard(overview), storageCard(overview));
    render(requests, requestsCard(overview));
    if (overview.apiPort) render(workloads, apiPortCard(overview));
  }, signal);
  return view;
}
