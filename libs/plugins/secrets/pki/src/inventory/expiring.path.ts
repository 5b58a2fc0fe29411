import { badRequest, definePath, field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import { ENDING_MAX, endingWithin, toRenewWithin } from './ending.ts';
import { isOrderedByEnd } from './order-by-end.ts';
import { fromSerialKey, serialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { overviewsResponse } from '../responses.ts';

const DAY_SECONDS = 86_400;
/** After the last moment that a certificate can name. */
const NEVER_MS = Date.UTC(10_000, 0);

export const expiringPath = definePath('certs/expiring', {
  fields: {
    ...pageFields,
    within: field.duration('How far ahead to look; 0 for no limit. Default: 90 days.', { default: 90 * DAY_SECONDS }),
    last: field.bool('List only the latest certificate for each set of names, which is the one to renew.', {
      default: false,
    }),
  },
  help: { synopsis: 'Lists valid certificates in order of expiry.' },
  list: {
    summary: 'The serial numbers, with names, key types and validity periods',
    response: overviewsResponse,
    handler: async (_: Pki, { within, last, ...sent }, { view, nowMs, warn }) => {
      const { after, limit = ENDING_MAX } = pageOf(sent);
      if (last && after !== undefined) throw badRequest('after cannot be combined with last=true');
      const key = after === undefined ? '' : (serialKey(after) ?? after);
      const untilMs = within === 0 ? NEVER_MS : nowMs + within * 1000;
      const toRenew = last ? await toRenewWithin(view, nowMs, untilMs) : undefined;
      const found =
        toRenew?.found.slice(0, limit) ?? (await endingWithin(view, nowMs, untilMs, Math.min(limit, ENDING_MAX), key));
      if (toRenew?.isWhole === false || found.length === ENDING_MAX)
        warn('the list is truncated: more certificates may expire in this period');
      if (!(await isOrderedByEnd(view)))
        warn('the expiry index is still being built: some older certificates are not listed yet');
      const info = found.map((one) => [fromSerialKey(one.key), one.overview] as const);
      return listResponse(
        info.map(([serial]) => serial),
        Object.fromEntries(info),
      );
    },
  },
});
