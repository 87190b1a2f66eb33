// The overview's charts of the last minutes, drawn by Chart.js.
import { memberName } from "/page/cluster_health.js";
import { h, render } from "/page/dom.js";
import { bytes, clock, duration, rate, UNKNOWN } from "/page/format.js";
import { card } from "/page/widgets.js";

const MINUTE_MS = 60000;
const MAX_SPAN_MS = 10 * MINUTE_MS;
const LABEL_PX = 50; // an axis label with its margin
const ELECTION_LABEL_PX = 13; // above the plot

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

// Ticks on whole minutes, as many as fit, and none so far right that its label would stick out.
function setTimeTicks(axis) {
  const labelMs = ((axis.max - axis.min) * LABEL_PX) / Math.max(axis.chart.width - LABEL_PX, LABEL_PX);
  const step = MINUTE_MS * Math.max(1, Math.ceil(labelMs / MINUTE_MS));
  axis.ticks = [];
  for (let value = Math.ceil(axis.min / step) * step; value <= axis.max - labelMs / 3; value += step) axis.ticks.push({ value });
}

// Without a neighbor a value is on no line.
const isIsolated = ({ dataset: { data }, dataIndex: i }) => (data[i - 1]?.y ?? null) === null && (data[i + 1]?.y ?? null) === null;

// A Chart.js plugin that draws a dashed line at each of `chart.elections`: [{time, leader}].
const electionMarks = {
  id: "electionMarks",
  afterDatasetsDraw({ ctx, chartArea: { left, right, top, bottom }, scales, elections = [] }) {
    ctx.save();
    Object.assign(ctx, { strokeStyle: color("warn"), fillStyle: color("warn"), lineWidth: 1, font: "11px system-ui", textBaseline: "top" });
    ctx.setLineDash([3, 3]);
    let labeledFrom = right;
    for (const { time, leader } of [...elections].reverse()) { // where labels would overlap, the newest is kept
      const x = Math.round(scales.x.getPixelForValue(time)) + 0.5;
      if (x < left) break;
      ctx.beginPath();
      ctx.moveTo(x, top - ELECTION_LABEL_PX);
      ctx.lineTo(x, bottom);
      ctx.stroke();
      const label = `${leader} elected`;
      const start = x - 3 - ctx.measureText(label).width;
      if (x <= labeledFrom + 1 && start >= 0) ctx.fillText(label, start, top - ELECTION_LABEL_PX);
      labeledFrom = Math.min(labeledFrom, start - 3);
    }
    ctx.restore();
  },
};

function chartOptions({ format, leastTop }) {
  const ticks = { color: () => color("muted"), font: { size: 11 }, maxRotation: 0 };
  const grid = { color: () => color("line"), drawBorder: false, drawTicks: false };
  return {
    animation: false,
    maintainAspectRatio: false,
    layout: { padding: { top: ELECTION_LABEL_PX } },
    interaction: { mode: "index", intersect: false },
    elements: { line: { borderWidth: 1.5 }, point: { radius: (point) => (point.dataset && isIsolated(point) ? 1.5 : 0) } },
    scales: {
      x: { type: "linear", grid: { display: false, drawBorder: false }, afterBuildTicks: setTimeTicks,
        ticks: { ...ticks, autoSkip: false, callback: (time) => clock(time).slice(0, 5) } },
      y: { min: 0, suggestedMax: leastTop, grid,
        ticks: { ...ticks, padding: 6, maxTicksLimit: 5, callback: (value) => (value === 0 ? "0" : format(value)) } },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        filter: ({ parsed }) => parsed.y !== null,
        callbacks: {
          title: ([item]) => (item ? clock(item.parsed.x) : ""),
          footer: ([item]) => (item?.chart.elections ?? []).filter(({ time }) => time === item.parsed.x).map(({ leader }) => `${leader} elected`),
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
  const chart = new Chart(canvas, { type: "line", options: chartOptions(definition), plugins: [electionMarks] });
  signal.addEventListener("abort", () => chart.destroy());
  function update(overview, time) {
    const { history, elections, seconds, servesApi, apiPort } = overview;
    const timeOf = (then) => time - 1000 * (seconds - then);
    const series = definition.series.filter(([label]) => label !== "Kubernetes" || servesApi || apiPort);
    const times = history.seconds.map(timeOf);
    chart.elections = elections.map((election) => ({ time: timeOf(election.seconds), leader: memberName(overview, election.leader) }));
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
