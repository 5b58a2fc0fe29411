import { field } from '@coffer/sdk';
import { openPaths } from './acme-paths.ts';
import { usualHeaders } from './exchange.ts';
import { AcmeProblem } from './problem.ts';
import { certificateNamed, renewalWindow } from './renewal.ts';

export const renewalInfoPaths = openPaths('renewal-info/:certificate', {
  fields: { certificate: field.name('ARI certificate ID: authority key identifier and serial number (RFC 9773).') },
  synopsis: 'Returns the suggested renewal window of a certificate.',
  summary: 'The renewal window',
  async handler(pki, directory, { certificate: name }, context) {
    const found = await certificateNamed(context.view, name);
    if (!found) throw new AcmeProblem('malformed', 'certificate not found', { status: 404 });
    const { startMs, endMs, askAgainSeconds } = await renewalWindow(context.view, found);
    const suggestedWindow = { start: new Date(startMs).toISOString(), end: new Date(endMs).toISOString() };
    const headers = { ...(await usualHeaders(pki, context, directory)), 'retry-after': String(askAgainSeconds) };
    return {
      raw: { status: 200, contentType: 'application/json', body: JSON.stringify({ suggestedWindow }), headers },
    };
  },
});
