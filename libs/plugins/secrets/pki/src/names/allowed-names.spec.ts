import { AllowedDomains } from './allowed-names.ts';
import type { Role } from '../issuing/role.ts';

const NOTHING = { allow_bare_domains: false, allow_subdomains: false, allow_glob_domains: false };
const role = (may: Partial<Role>): Role => ({ ...NOTHING, ...may }) as Role;

describe('the domains of a role', () => {
  const domains = new AllowedDomains(['Example.com', 'web*.other.org', '']);

  it.each<[Partial<Role>, readonly string[], readonly string[]]>([
    [{ allow_bare_domains: true }, ['example.com', 'web*.other.org'], ['a.example.com', 'web1.other.org', '']],
    [
      { allow_subdomains: true },
      ['a.example.com', 'a.b.example.com', '*.example.com'],
      ['example.com', 'anexample.com'],
    ],
    [{ allow_glob_domains: true }, ['web1.other.org', 'web.other.org'], ['example.com', 'a.other.org']],
  ])('with %j allow %j', (may, allowed, refused) => {
    for (const name of allowed) expect([name, domains.allow(role(may), name)]).toEqual([name, true]);
    for (const name of refused) expect([name, domains.allow(role(may), name)]).toEqual([name, false]);
  });

  it('are compared soon with many names', () => {
    const many = new AllowedDomains(Array.from({ length: 50_000 }, (_, at) => `d${String(at)}.example.com`));
    const may = role({ allow_bare_domains: true, allow_subdomains: true });
    for (let at = 0; at < 10_000; at++) expect(many.allow(may, `a.x${String(at)}.example.com`)).toBe(false);
    expect(many.allow(may, `${'a.'.repeat(100_000)}d7.example.com`)).toBe(true);
  });
});
