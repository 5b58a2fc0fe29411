import { withInferredDetails } from './inferred-details.ts';

const relayed = (body: object) => ({ status: 403, headers: {}, body: Buffer.from(JSON.stringify(body)) });
const warning = 'the performance secondary "eu" may serve its copy until noon';

it.each([
  [
    { errors: ['permission denied: approval required by 1 of the group "a"'] },
    { type: 'approval-required', approvers: '1 of the group "a"' },
  ],
  [
    { errors: ['permission denied: MFA required: X-Vault-MFA must name "a/phone" (totp)'] },
    { type: 'mfa-required', methods: [{ name: 'a/phone', type: 'totp' }] },
  ],
  [{ errors: ['permission denied: MFA failed: wrong code'] }, { type: 'mfa-failed', reason: 'wrong code' }],
  [{ errors: ['the outcome of the request is unknown: no confirmation'] }, { type: 'outcome-unknown' }],
  [{ warnings: ['a parameter was ignored', warning] }, { type: 'access-may-remain', warning }],
])('infers the details of %j', (body, detail) => {
  expect(JSON.parse(withInferredDetails(relayed(body)).body as string)).toEqual({ ...body, details: [detail] });
});

it.each([{ warnings: [warning], details: [] }, { errors: ['permission denied'] }])('leaves %j as it is', (body) => {
  const rendered = relayed(body);
  expect(withInferredDetails(rendered)).toBe(rendered);
});
