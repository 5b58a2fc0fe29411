import { field } from '@coffer/sdk';
import { openPaths } from './acme-paths.ts';
import { usualHeaders } from './exchange.ts';
import { AcmeProblem } from './problem.ts';
import { certificateNamed, renewalWindow } from './renewal.ts';

export const renewalInfoPaths = openPaths('renewal-info/:certificate', {
  fields: { certificate: field.name('The key of the issuer and the number of the certificate (RFC 9773).') },
  synopsis: 'Tells when to renew a certificate.',
  summary: 'The time to renew it',
  async handler(pki, directory, { certificate: name }, context) {
    const found = await certificateNamed(context.view, name);
    if (!found) throw new AcmeProblem('malformed', 'there is no such certificate', { status: 404 });
    const { startMs, endMs, askAgainSeconds } = await renewalWindow(context.view, found);
    const suggestedWindow = { start: new Date(startMs).toISOString(), end: new Date(endMs).toISOString() };
    const headers = { ...(await usualHeaders(pki, context, directory)), 'retry-after': String(askAgainSeconds) };
    return {
      raw: { status: 200, contentType: 'application/json', body: JSON.stringify({ suggestedWindow }), headers },
    };
  },
});
