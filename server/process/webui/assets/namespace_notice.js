// Says that the chosen namespace does not exist. The API returns empty lists for it, which look like a healthy namespace.
import { list } from "/page/api.js";
import { h, render } from "/page/dom.js";
import { Namespace } from "/page/kinds.js";
import { poll } from "/page/poll.js";

const INTERVAL_MS = 10000;

export function namespaceNotice(namespace, signal) {
  const notice = h("div", { id: "namespace-notice", role: "status" });
  const fieldSelector = `metadata.name=${namespace.replace(/[\\,=]/g, "\\$&")}`;
  poll({
    signal, intervalMs: INTERVAL_MS,
    load: () => list(Namespace, { fieldSelector, limit: 1, includeObject: "None" }),
    // Many users may not list namespaces, and the view reports all other errors.
    onChange: ({ data }) =>
      render(notice, data?.rows.length === 0 && h("p", { class: "notice warn" }, `The namespace “${namespace}” does not exist.`)),
  });
  return notice;
}
