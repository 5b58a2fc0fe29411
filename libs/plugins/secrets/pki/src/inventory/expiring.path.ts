import { badRequest, definePath, field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import { ENDING_MAX, endingWithin, toRenewWithin } from './ending.ts';
import { isOrderedByEnd } from './order-by-end.ts';
import { fromSerialKey, serialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';

const DAY_SECONDS = 86_400;
/** After the last moment that a certificate can name. */
const NEVER_MS = Date.UTC(10_000, 0);

export const expiringPath = definePath('certs/expiring', {
  fields: {
    ...pageFields,
    within: field.duration('From now on; 90 days if not given, and 0 for any time.', { default: 90 * DAY_SECONDS }),
    last: field.bool('Of several certificates for the same names the last one alone: those to renew.', {
      default: false,
    }),
  },
  help: { synopsis: 'Lists certificates that are good, the first to end first.' },
  list: {
    summary: 'The numbers, with names, keys and times',
    handler: async (_: Pki, { within, last, ...sent }, { view, nowMs, warn }) => {
      const { after, limit = ENDING_MAX } = pageOf(sent);
      if (last && after !== undefined) throw badRequest('after: expected none with last=true');
      const key = after === undefined ? '' : (serialKey(after) ?? after);
      const untilMs = within === 0 ? NEVER_MS : nowMs + within * 1000;
      const toRenew = last ? await toRenewWithin(view, nowMs, untilMs) : undefined;
      const found =
        toRenew?.found.slice(0, limit) ?? (await endingWithin(view, nowMs, untilMs, Math.min(limit, ENDING_MAX), key));
      if (toRenew?.isWhole === false || found.length === ENDING_MAX)
        warn('these are the first to end: there may be more');
      if (!(await isOrderedByEnd(view)))
        warn('older certificates are still being put in order: some are missing here for a while');
      const info = found.map((one) => [fromSerialKey(one.key), one.overview] as const);
      return listResponse(
        info.map(([serial]) => serial),
        Object.fromEntries(info),
      );
    },
  },
});
