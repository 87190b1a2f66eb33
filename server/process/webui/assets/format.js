// Numbers and times as text.

export const UNKNOWN = "–";

export const count = (number) => Math.round(number).toLocaleString("en");
export const plural = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;
export const rate = (number) => (number > 0 && number < 10 ? String(Number(number.toPrecision(2))) : count(number));
export const clock = (time) => new Date(time).toLocaleTimeString("en-GB");

const short = (number) => String(Number(number.toPrecision(3)));

export function bytes(number) {
  const units = ["B", "kB", "MB", "GB", "TB"];
  let unit = 0;
  for (; number >= 999.5 && unit < units.length - 1; ++unit) number /= 1000;
  return `${short(number)} ${units[unit]}`;
}

export function duration(seconds) {
  const rounded = Number(seconds.toPrecision(2));
  return rounded >= 1 ? `${short(rounded)} s` : `${short(rounded * 1000)} ms`;
}

// A quantile at either end of its histogram's range is only a bound.
export function latency(seconds, [least, most]) {
  if (seconds === null) return UNKNOWN;
  return `${seconds <= least ? "≤ " : seconds >= most ? "≥ " : ""}${duration(seconds)}`;
}

export const timestamp = (text) => (text ? new Date(text).toLocaleString("sv") : UNKNOWN); // 2026-12-26 13:05:09
