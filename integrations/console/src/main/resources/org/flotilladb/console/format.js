// Numbers as people read them. A missing value gives an empty text.

export const count = value => value == null ? '' : Number(value).toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;

export function bytes(value) {
  if (value == null) return '';
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, value)) / 3));
  return `${count(value / 1000 ** power)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

export function duration(ms) {
  if (ms == null) return '';
  if (ms > 0 && ms < 1) return `${ms.toFixed(2)} ms`;
  const [unitMs, unit] = [[86_400_000, 'd'], [3_600_000, 'h'], [60_000, 'min'], [1000, 's']].find(([each]) => ms >= each) ?? [1, 'ms'];
  return `${count(ms / unitMs)} ${unit}`;
}

export const quoted = name => `"${name.replaceAll('"', '""')}"`;
