// The overview's charts of the member's history, drawn by Chart.js.
import { h, render } from "/page/dom.js";
import { bytes, clock, duration, rate, UNKNOWN } from "/page/format.js";
import { card } from "/page/widgets.js";

const MINUTE_MS = 60000;
const MAX_SPAN_MS = 10 * MINUTE_MS;

// A series is [label, the CSS class and variable of its color, history => values].
const byProtocol = (name) => [["etcd", "series-1", (history) => history.etcd[name]], ["Kubernetes", "series-2", (history) => history.api[name]]];

const CHARTS = [
  { id: "throughput", title: "Throughput", unit: "per s", format: rate, leastTop: 1, series: byProtocol("rate") },
  { id: "latency", title: "Latency", unit: "p99", format: duration, leastTop: 0.001,
    series: [...byProtocol("p99"), ["fsync", "series-3", (history) => history.syncP99]] },
  { id: "errors", title: "Errors", unit: "per s", format: rate, leastTop: 1, series: byProtocol("errors") },
  { id: "size", title: "Size", unit: "", format: bytes, leastTop: 1000,
    series: [["Store", "series-1", (history) => history.storeBytes], ["On disk", "series-3", (history) => history.diskBytes]] },
];

const color = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);

// Ticks on whole minutes.
function setTimeTicks(axis) {
  const step = MINUTE_MS * Math.ceil((axis.max - axis.min) / (4 * MINUTE_MS));
  axis.ticks = [];
  for (let value = Math.ceil(axis.min / step) * step; value <= axis.max; value += step) axis.ticks.push({ value });
}

// Without a neighbour a value is on no line.
const isIsolated = ({ dataset: { data }, dataIndex: i }) => (data[i - 1]?.y ?? null) === null && (data[i + 1]?.y ?? null) === null;

function chartOptions({ format, leastTop }) {
  const ticks = { color: () => color("muted"), font: { size: 11 }, maxRotation: 0 };
  const grid = { color: () => color("line"), drawBorder: false, drawTicks: false };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: "index", intersect: false },
    elements: { line: { borderWidth: 1.5 }, point: { radius: (point) => (point.dataset && isIsolated(point) ? 1.5 : 0) } },
    scales: {
      x: { type: "linear", grid: { display: false, drawBorder: false }, afterBuildTicks: setTimeTicks,
        ticks: { ...ticks, align: "inner", callback: (time) => clock(time).slice(0, 5) } },
      y: { min: 0, suggestedMax: leastTop, grid,
        ticks: { ...ticks, padding: 6, maxTicksLimit: 5, callback: (value) => (value === 0 ? "0" : format(value)) } },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        filter: ({ parsed }) => parsed.y !== null,
        callbacks: {
          title: ([item]) => (item ? clock(item.parsed.x) : ""),
          label: ({ dataset, parsed }) => `${dataset.label}: ${format(parsed.y)}`,
        },
      },
    },
  };
}

// Returns {element, update(overview, time)}; `time` is when the overview was received.
function historyChart(definition, signal) {
  const { id, title, unit, format } = definition;
  const canvas = h("canvas", { role: "img", "aria-label": `${title} in the last minutes` });
  const legend = h("p", { class: "legend" });
  const element = card(id, title, unit, h("div", { class: "plot" }, canvas), legend);
  const chart = new Chart(canvas, { type: "line", options: chartOptions(definition) });
  signal.addEventListener("abort", () => chart.destroy());
  function update({ history, seconds, servesApi, apiPort }, time) {
    const series = definition.series.filter(([label]) => label !== "Kubernetes" || servesApi || apiPort);
    const times = history.seconds.map((then) => time - 1000 * (seconds - then));
    series.forEach(([label, name, valuesOf], i) => Object.assign(chart.data.datasets[i] ??= {}, {
      label, borderColor: color(name), backgroundColor: color(name), data: valuesOf(history).map((y, at) => ({ x: times[at], y })),
    }));
    Object.assign(chart.options.scales.x, { min: time - Math.min(Math.max(1000 * seconds, MINUTE_MS), MAX_SPAN_MS), max: time });
    chart.update();
    render(legend, series.map(([label, name, valuesOf]) => {
      const latest = valuesOf(history).at(-1) ?? null;
      return h("span", { class: name }, `${label} `, h("strong", {}, latest === null ? UNKNOWN : format(latest)));
    }));
  }
  return { element, update };
}

export const historyCharts = (signal) => CHARTS.map((definition) => historyChart(definition, signal));
