import { reviewCsv } from './review-csv.ts';
import type { Row } from './review-schema.ts';

it('exports every section, and keeps a formula as text', async () => {
  const row: Row = {
    type: 'token',
    name: 'token/a,b',
    namespace: '',
    entity_id: '',
    login: '=1+1',
    token_policies: [],
    tokens: 2,
    path: 'kv/a',
    capabilities: ['read'],
    conditions: [{ type: 'mfa', capabilities: ['read'], description: 'MFA by phone' }],
    grants: [{ source: 'group', group: 'all', via: ['team'], policy: 'p', namespace: '', line: 3, rule: 'kv/*' }],
  };
  const csv = await reviewCsv({
    path: 'kv/a',
    rows_omitted: false,
    paths: [],
    generated_time: '',
    rows: [row],
    escalations: [{ ...row, how: 'write a policy' }],
    synced_copies: [{ destination: 'gh/prod', external_names: [], sync_status: 'SYNCED' }],
    unknown: ['Why.'],
  });
  expect(csv.match(/^\w+/gm)).toEqual(['record', 'report', 'access', 'escalation', 'synced_copy', 'unknown']);
  expect(csv).toContain(`"token/a,b",,,'=1+1,kv/a,read,read: MFA by phone,"policy p, line 3, from group team > all",2`);
});
