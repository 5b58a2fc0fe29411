import type { ApiClient } from '@coffer/api-client';
import { parseEntry } from './audit-entry.ts';
import type { AuditEntry } from './audit-entry.ts';
import { AuditFindings } from './audit-findings.ts';
import { Evaluations } from './evaluations.ts';

describe('a request that Coffer grants on a condition', () => {
  it.each(['', 'permission denied'])('is unknown, and its values are not sent (error: "%s")', async (error) => {
    const sent: unknown[] = [];
    const result = { decision: 'unknown', conditions: ['mfa', 'approval'], reason: 'granted', route: 'served' };
    const send = (request: unknown): Promise<unknown> => {
      sent.push(request);
      return Promise.resolve({ data: { results: [result] } });
    };
    const request = { path: 'kv/a', operation: 'update', data: { password: 'canary' } };
    const entry = parseEntry({ type: 'request', auth: { policies: ['a'] }, request, error }) as AuditEntry;
    const findings = new AuditFindings();
    for (const pair of await new Evaluations({ send } as unknown as ApiClient).of([entry])) findings.add(...pair);
    expect(JSON.stringify(sent)).not.toContain('canary');
    expect(findings.result()).toMatchObject({
      requests: { same: 0, unknown: 1 },
      findings: [{ reason: expect.stringContaining('requires MFA and approval') as unknown }],
    });
  });
});
