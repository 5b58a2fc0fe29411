import { pkiRole } from './pki-role.ts';

it.each(['permit', ''])("leaves out OpenBao's default not_after_bound %j, so that max_ttl holds", (bound) => {
  expect(pkiRole({ allow_any_name: true, not_after_bound: bound })).toEqual({ allow_any_name: true });
});

it('keeps a not_after_bound that restricts', () => {
  expect(pkiRole({ not_after_bound: 'forbid' })).toEqual({ not_after_bound: 'forbid' });
});
