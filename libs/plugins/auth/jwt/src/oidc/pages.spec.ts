import { createHash } from 'node:crypto';
import { failurePage, successPage } from '@coffer/browser-login/page';
import type { Response } from '@coffer/sdk';
import { DONE, confirmationPage, formPage } from './pages.ts';

const EVIL = `"'><script>alert(1)</script>&`;

const textOf = ({ raw }: Response): string => String(raw?.body);
const policyOf = ({ raw }: Response): string => raw?.headers?.['content-security-policy'] ?? '';

describe('the pages of a login with a browser', () => {
  it.each([
    ['failure', failurePage(EVIL)],
    ['confirmation', confirmationPage({ address: EVIL, roleName: EVIL }, { [EVIL]: EVIL })],
    ['form', formPage(EVIL, EVIL, EVIL)],
  ])('of a %s show what comes from outside as text', (_what, page) => {
    expect(textOf(page)).toContain('&quot;&#39;&gt;&lt;script&gt;alert(1)&lt;/script&gt;&amp;');
    expect(textOf(page)).not.toContain('<script>alert');
  });

  it('let browsers run their own script alone, and no other page frame them', () => {
    const [, script = ''] = /<script[^>]*>([^]*)<\/script>/.exec(textOf(formPage('oidc', 'code', 'state'))) ?? [];
    const hash = createHash('sha256').update(script).digest('base64');
    expect(script).toContain('postMessage');
    for (const page of [successPage(DONE), failurePage(''), formPage('oidc', 'code', 'state')])
      expect(policyOf(page)).toMatch(/^default-src 'none'; (script-src 'sha256-|style-src).*frame-ancestors 'none'/);
    expect(policyOf(formPage('oidc', 'code', 'state'))).toContain(`script-src 'sha256-${hash}'`);
  });
});
