import type { OfferedMethod, SecondFactorDemand } from '@coffer/core-api';

/** What a login has yet to show, as `auth` of its answer: there is no token. */
export function describeDemand({ requestId, rules }: SecondFactorDemand): Record<string, unknown> {
  return {
    client_token: '',
    accessor: '',
    policies: null,
    token_policies: null,
    metadata: null,
    lease_duration: 0,
    renewable: false,
    entity_id: '',
    token_type: 'default',
    orphan: false,
    mfa_requirement: {
      mfa_request_id: requestId,
      mfa_constraints: Object.fromEntries(rules.map(({ name, any }) => [name, { any: any.map(describeMethod) }])),
    },
    num_uses: 0,
  };
}

function describeMethod({ id, type, name, usesPasscode, mayEnrol }: OfferedMethod): Record<string, unknown> {
  return {
    type,
    id,
    ...(usesPasscode ? { uses_passcode: true } : {}),
    ...(name === '' ? {} : { name }),
    ...(mayEnrol ? { self_enrollment_enabled: true } : {}),
  };
}
