// Keeps one piece of data current, and says when it is not.
import { RequestError } from "/page/api.js";

const INTERVAL_MS = 2000;
const OVERDUE_MS = 3000;
const DENIED_INTERVAL_MS = 60000; // every denial is an entry in the audit log
const PAUSE_PER_LOAD_TIME = 10; // expensive requests are repeated less often
const MAX_INTERVAL_MS = 30000;

// Calls `load` repeatedly while the tab is visible, one call at a time, until `signal` aborts. `onChange` gets
// {data, time, error, stale}: the last result and its time, the last call's RequestError, and whether `data` is out of date.
export function poll({ load, onChange, signal, intervalMs = INTERVAL_MS, maxIntervalMs = MAX_INTERVAL_MS }) {
  let state = {};
  let timer;
  let loading = false;
  const change = (changes) => {
    state = { ...state, ...changes };
    if (!signal?.aborted) onChange(state);
  };
  const markStale = () => change({ stale: state.data !== undefined });

  // Returns the pause before the next call.
  async function refresh() {
    const begun = performance.now();
    try {
      change({ data: await load(), time: Date.now(), error: undefined, stale: false });
      return Math.max(intervalMs, Math.min(PAUSE_PER_LOAD_TIME * (performance.now() - begun), maxIntervalMs));
    } catch (thrown) {
      const expected = thrown instanceof RequestError;
      if (!expected) reportError(thrown);
      const error = expected ? thrown : new RequestError(0, `The web UI failed: ${thrown.message}`);
      const data = expected && !error.denied && error.status !== 404 ? state.data : undefined;
      change({ data, error, stale: data !== undefined });
      return error.denied ? DENIED_INTERVAL_MS : intervalMs;
    }
  }

  async function step() {
    clearTimeout(timer);
    if (loading || signal?.aborted) return;
    if (document.hidden) return markStale();
    loading = true;
    timer = setTimeout(markStale, OVERDUE_MS);
    const pause = await refresh();
    clearTimeout(timer);
    loading = false;
    timer = setTimeout(step, pause);
  }

  document.addEventListener("visibilitychange", () => document.hidden || step(), { signal });
  step();
}
