import { nowMs } from '../clock.ts';

const UNITS = [
  ['year', 31_557_600],
  ['month', 2_629_800],
  ['week', 604_800],
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
] as const;

/** `1 key`, `3 keys`. */
export const count = (number: number, one: string, many = `${one}s`): string =>
  `${number.toLocaleString('en-GB')} ${number === 1 ? one : many}`;

/** `a, b and c`. */
export const listed = (items: readonly string[]): string =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`;

/** `3 weeks`, of two or more of a unit: `13 days`, and not `1 week`. */
function roughly(seconds: number): string {
  for (const [unit, length] of UNITS) {
    const number = Math.floor(seconds / length);
    if (number >= 2 || (number === 1 && (unit === 'minute' || unit === 'hour'))) return count(number, unit);
  }
  return count(Math.max(0, Math.floor(seconds)), 'second');
}

/** @param time as the API writes it */
export function ago(time: string | number): string {
  const seconds = (nowMs() - new Date(time).getTime()) / 1000;
  return seconds < 10 ? 'just now' : `${roughly(seconds)} ago`;
}

/** How long something still lasts: `2 h 05 min`, `4 days`. */
export function lasts(seconds: number): string {
  if (seconds < 60) return `${String(Math.max(0, Math.floor(seconds)))} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${String(minutes)} min`;
  if (minutes < 600) return `${String(Math.floor(minutes / 60))} h ${String(minutes % 60).padStart(2, '0')} min`;
  return minutes < 2880 ? `${String(Math.round(minutes / 60))} h` : count(Math.round(minutes / 1440), 'day');
}

/** `14 Dec 2026, 09:12`. */
export const moment = (time: string | number): string =>
  new Date(time).toLocaleString('en-GB', {
    day: 'numeric',
    month: 'short',
    year: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
  });

/** `14 Dec 2026, 09:12:05`. */
export const momentExactly = (time: string | number): string =>
  `${moment(time)}:${String(new Date(time).getSeconds()).padStart(2, '0')}`;
