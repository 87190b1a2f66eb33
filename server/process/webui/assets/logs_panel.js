// The end of a container's log.
import { getText, pathOf } from "/page/api.js";
import { h } from "/page/dom.js";
import { bytes } from "/page/format.js";
import { Pod } from "/page/kinds.js";
import { containersOf } from "/page/object_summary.js";
import { panel } from "/page/panel.js";
import { checkbox, note, select } from "/page/widgets.js";

const TAIL_LINES = 500;
const MAX_BYTES = 1e6;
const INTERVAL_MS = 5000;
const TERMINAL_COLORS = /\x1b\[[\d;]*m/g;

function logView(text) {
  if (text === "") return note("The log is empty.");
  const cut = new Blob([text]).size >= MAX_BYTES;
  return [
    h("pre", { class: "log", tabindex: 0 }, text.replace(TERMINAL_COLORS, "")),
    cut
      ? h("p", { class: "notice warn" }, `The last ${TAIL_LINES} lines exceed ${bytes(MAX_BYTES)}: the newest are missing. Use kubectl logs.`)
      : note(`At most the last ${TAIL_LINES} lines.`),
  ];
}

function tailPanel({ namespace, name }, choice, controls, signal) {
  const parameters = { ...choice, timestamps: true, tailLines: TAIL_LINES, limitBytes: MAX_BYTES };
  let following = true;
  const section = panel({
    id: "logs", title: "Logs", controls, signal, intervalMs: INTERVAL_MS, view: logView,
    load: () => getText(`${pathOf(Pod, namespace, name)}/log`, parameters),
    onShown: () => following && section.querySelector("pre")?.scrollTo(0, 1e9),
  });
  section.addEventListener("scroll", ({ target }) => {
    following = target.scrollHeight - target.scrollTop - target.clientHeight < 10;
  }, { capture: true });
  return section;
}

export function logsPanel(pod, signal) {
  const containers = containersOf(pod).map(({ name }) => [name, name]);
  const controls = h("form", { class: "controls" },
    select("container", "Container", containers, pod.metadata.annotations?.["kubectl.kubernetes.io/default-container"]),
    checkbox("previous", "Previous run", false));
  const holder = h("div");
  let tail;
  const show = () => {
    tail?.abort();
    tail = new AbortController();
    const { container, previous } = controls.elements;
    const choice = { container: container.value, previous: previous.checked };
    holder.replaceChildren(tailPanel(pod.metadata, choice, controls, tail.signal));
  };
  controls.addEventListener("change", ({ target }) => {
    show();
    target.focus();
  });
  signal.addEventListener("abort", () => tail.abort());
  show();
  return holder;
}
