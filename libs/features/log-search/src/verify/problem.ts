import type { ChainRecord, SiteRef } from '@coffer/core-api';

/** Why a log is not proven whole. */
export interface Problem {
  readonly type:
    | 'missing'
    | 'unterminated'
    | 'altered'
    | 'inserted'
    | 'reordered'
    | 'repeated'
    | 'unverifiable'
    | 'unreadable'
    | 'uncovered';
  /** Complete in itself: it names the place, the period and who served, as far as known. */
  readonly message: string;
  readonly nodeId?: string | undefined;
  readonly file?: string | undefined;
  readonly line?: number | undefined;
  /** The period that it affects, in milliseconds since 1970. Undefined: unbounded at that end. */
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
}

/** Whether a problem affects a period. One that merely ends where the period begins does not. */
export const affects = ({ fromMs = 0, toMs = Infinity }: Problem, sinceMs = 0, untilMs = Infinity): boolean =>
  (toMs > sinceMs || fromMs >= sinceMs) && fromMs <= untilMs;

export const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

/** With a space before it; empty if both ends are unknown. */
export const periodText = (fromMs: number | undefined, toMs: number | undefined): string =>
  (fromMs === undefined ? '' : ` from ${timeText(fromMs)}`) + (toMs === undefined ? '' : ` until ${timeText(toMs)}`);

export const siteText = ({ id, name }: SiteRef): string => (name === undefined ? `cluster ${id}` : `site "${name}"`);

/** @param own the site that reports: it is left out unless it has a name */
export function nodeText({ nodeId, address, site }: ChainRecord, own: SiteRef | undefined): string {
  const isNamed = site.name !== undefined || (site.id !== '' && site.id !== own?.id);
  return `node "${nodeId}"${address && ` (${address})`}${isNamed ? ` of ${siteText(site)}` : ''}`;
}

/** `audit.log:7-9 on node "a"`. */
export function placeText({ file, line, nodeId }: Pick<Problem, 'file' | 'line' | 'nodeId'>, lastLine = line): string {
  const lines = String(line) + (lastLine === line ? '' : `-${String(lastLine)}`);
  return `${file ?? ''}:${lines}${nodeId === undefined ? '' : ` on node "${nodeId}"`}`;
}

/** `entry 7`, or `entries 7 to 9`. */
export const entriesText = (first: number, last: number): string =>
  first === last ? `entry ${String(first)}` : `entries ${String(first)} to ${String(last)}`;
