/** `a, b and 3 more`, for a message that names at most `max` items. */
export function shortList(items: readonly string[], max: number): string {
  const more = items.length - max;
  return items.slice(0, max).join(', ') + (more > 0 ? ` and ${String(more)} more` : '');
}
