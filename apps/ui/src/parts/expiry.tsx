import { useState } from 'react';
import { nowMs } from '../clock.ts';
import { useDependents } from '../session/dependents.ts';
import { lasts, moment } from '../words/time.ts';
import { useNow } from './use-now.ts';

/** When a new lease or child token ends: after its TTL (0 for none), or earlier with the session's token. */
export function Expiry({ ttlSeconds }: { readonly ttlSeconds: number }): string {
  const [ownMs] = useState(() => (ttlSeconds > 0 ? nowMs() + ttlSeconds * 1000 : Infinity));
  const { data } = useDependents();
  const endMs = Math.min(ownMs, data?.expire_time ? Date.parse(data.expire_time) : Infinity);
  const leftSeconds = (endMs - useNow()) / 1000;
  if (leftSeconds <= 0) return 'Expired.';
  if (endMs === Infinity) return 'Valid as long as your token.';
  const cause = !data ? ', or earlier with your token' : endMs < ownMs ? ', when your token expires' : '';
  return `Expires in ${lasts(leftSeconds)}, on ${moment(endMs)}${cause}.`;
}
