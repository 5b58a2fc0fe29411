/** The table of results. */
import { digits, markdown } from '../tables.mjs';
import { clientsOf } from './measure.mjs';

/**
 * @typedef {object} Measured
 * @property {import('./rows.mjs').Row} row
 * @property {(import('./measure.mjs').Result | undefined)[]} results of each server that ran it, the subject first
 */

/** How many times as fast as a peer the subject is. It is NaN unless both have a time. */
const ratioOf = ({ results }, peer) => results[peer]?.wallMs / results[0].wallMs;

/** @param {Measured} measured @param {(result: object) => number} figureOf @returns {string} */
function figures({ results }, figureOf) {
  const cellOf = (result) => (result.error ? 'failed' : digits(figureOf(result)));
  return results.map((result) => (result ? cellOf(result) : '-')).join(' / ');
}

/** @param {Measured} measured @returns {string} */
export function speedOf(measured) {
  const isRate = clientsOf(measured.row) > 1 || measured.row.isRate;
  if (isRate) return `${figures(measured, ({ wallMs }) => 1000 / wallMs)} a second`;
  return `${figures(measured, ({ wallMs }) => wallMs)} ms`;
}

/** Time goals hold for the stated sizes only. @param {Measured} measured @param {Measured[]} all @returns {string} */
function goalOf({ row, results: [own] }, all, scale) {
  if (own.error) return '';
  if (row.goalMs && scale === 1) return `${own.wallMs < row.goalMs ? 'meets' : 'misses'} ${row.goalMs} ms`;
  const floorMs = all.find((other) => other.row.name === row.floor)?.results[0].wallMs;
  return floorMs ? `${digits(own.wallMs / floorMs)} × ${row.floor}` : '';
}

/**
 * The worst ratio to the first peer comes first, and rows without one come last.
 *
 * @param {Measured[]} all @param {string[]} names of the subject and its peers @param {number} scale
 * @returns {string} Markdown
 */
export function resultsTable(all, names, scale) {
  const peers = [...names.keys()].slice(1);
  const rank = (measured) => ratioOf(measured, 1) || Number.MAX_VALUE;
  const cellsOf = (measured) => [
    measured.row.name,
    ...peers.map((peer) => digits(ratioOf(measured, peer))),
    speedOf(measured),
    measured.row.isFloor ? '' : figures(measured, ({ cpuMs }) => cpuMs),
    goalOf(measured, all, scale),
  ];
  const ratios = peers.map((peer) => `× ${names[peer]}`);
  const headings = ['Row', ...ratios, names.join(' / '), 'Server CPU, ms each', 'Goal or floor'];
  return markdown(headings, all.toSorted((a, b) => rank(a) - rank(b)).map(cellsOf));
}
