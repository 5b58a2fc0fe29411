/** Figures of a benchmark as tables in Markdown. */

/** A figure with about three digits, or nothing if it is not finite. */
export const digits = (value) =>
  !Number.isFinite(value) ? '' : value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
const times = (ratio) => (Number.isFinite(ratio) && ratio > 0 ? `${ratio.toFixed(2)} ×` : '');

export function markdown(headings, rows) {
  const marks = headings.map((_, column) => (column === 0 ? '---' : '---:'));
  return [headings, marks, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

const COLUMNS = {
  perSecond: 'a second',
  processorUs: 'µs',
  busiestUs: 'one thread, µs',
  p50Ms: 'p50, ms',
  p99Ms: 'p99, ms',
};

/** Rates, processor time and latencies of requests; beside a peer, how many times as many, and as cheap. */
export function requestsTable(rows, withPeer) {
  const headings = Object.values(COLUMNS).flatMap((heading) => (withPeer ? [heading, 'peer'] : [heading]));
  if (withPeer) headings.push('as many', 'as cheap');
  return markdown(
    ['requests', ...headings],
    rows.map(({ name, values: { coffer, peer } }) => {
      const cells = Object.keys(COLUMNS).flatMap((figure) =>
        [coffer, peer].filter(Boolean).map((values) => digits(values[figure])),
      );
      if (peer) cells.push(times(coffer.perSecond / peer.perSecond), times(peer.processorUs / coffer.processorUs));
      return [name, ...cells];
    }),
  );
}

/** Single figures, of which less is better. */
export const figuresTable = (rows, withPeer) =>
  markdown(
    ['what', 'coffer', ...(withPeer ? ['peer'] : [])],
    rows.map(({ name, values }) => [name, ...Object.values(values).map(digits)]),
  );
