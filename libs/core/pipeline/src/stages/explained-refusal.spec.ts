import type { NamespaceRef } from '@coffer/sdk';
import type { CallerRun } from '../run.ts';
import { leadToReason } from './explained-refusal.ts';

const [root, payments, dev] = ['', 'payments/', 'payments/dev/'].map((path) => ({ id: `id-${path}`, path }));

/** @param grantedIn the namespaces in which the token may ask */
function headerFor(namespace: NamespaceRef | undefined, grantedIn: readonly string[], home = payments): unknown {
  const acl = {
    decide: ({ namespace: at, path }: { namespace: NamespaceRef; path: string }) => ({
      effect: path === 'sys/internal/explain' && grantedIn.includes(at.path) ? 'permit' : 'deny',
    }),
  };
  const run = {
    request: { namespace },
    token: { namespace: home },
    principal: { acl },
    headers: { a: 'b' },
  } as unknown as CallerRun;
  leadToReason(run);
  return run.headers;
}

describe('the header of a refusal', () => {
  it('names where the token may ask for the reason: where it was refused, or at home', () => {
    const at = (place: string) => ({ a: 'b', 'x-coffer-explain': `POST /v1/${place}sys/internal/explain` });
    expect(headerFor(payments, ['payments/'])).toEqual(at('payments/'));
    expect(headerFor(dev, ['payments/'])).toEqual(at('payments/'));
    expect(headerFor(dev, ['payments/', 'payments/dev/'])).toEqual(at('payments/dev/'));
    expect(headerFor(dev, [''], root)).toEqual(at(''));
  });

  it('is left out for who may ask nowhere, and where home cannot tell', () => {
    expect(headerFor(payments, [])).toEqual({ a: 'b' });
    expect(headerFor(root, ['payments/'])).toEqual({ a: 'b' });
  });
});
