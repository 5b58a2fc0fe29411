import { statementsOf } from '@coffer/sdk';
import { invalid, parseObject } from './json-object.ts';

/** As the server takes it. */
export interface WriteConcern {
  readonly w: number | string;
  readonly j?: boolean;
  /** Milliseconds. */
  readonly wtimeout?: number;
}

const FIELD = 'write_concern';
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/**
 * @param text JSON, or base64 of it; it overrides `ofUrl`
 * @throws DatabaseFailure `settings`
 */
export function writeConcernOf(text: string, ofUrl: WriteConcern): WriteConcern {
  const [json] = statementsOf([text]);
  if (json === undefined) return ofUrl;
  const sent = parseObject(FIELD, json, ['w', 'wmode', 'wtimeout', 'j', 'fsync']);
  const { w = 0, wmode = '', wtimeout = 0, j = false, fsync = false } = sent;
  if (!isCount(w) && typeof w !== 'string') throw invalid(FIELD, 'w: expected a number of members, or a mode');
  if (typeof wmode !== 'string') throw invalid(FIELD, 'wmode: expected a mode such as "majority"');
  if (!isCount(wtimeout)) throw invalid(FIELD, 'wtimeout: expected milliseconds');
  if (typeof j !== 'boolean' || typeof fsync !== 'boolean') throw invalid(FIELD, 'j and fsync: expected true or false');
  return { ...ofUrl, w: w || wmode || ofUrl.w, ...((j || fsync) && { j: true }), ...(wtimeout > 0 && { wtimeout }) };
}
