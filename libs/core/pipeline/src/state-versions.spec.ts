import { slotOf } from './change-table.ts';
import { StateVersions } from './state-versions.ts';

const TOKEN = 'sys/token/id/a';
const SECRET = 'logical/u1/metadata/app';

describe('versions of the state', () => {
  const after = (...keys: readonly string[]): readonly boolean[] => {
    const versions = new StateVersions();
    versions.applied({ index: 1, keys: [TOKEN, SECRET, 'sys/policy/root/p'] });
    const basis = { since: versions.now, slots: [TOKEN, SECRET].map(slotOf), untilMs: Number.POSITIVE_INFINITY };
    const before = versions.holds(basis, 0);
    versions.applied({ index: 2, keys });
    return [before, versions.holds(basis, 0)];
  };

  it('tell who has read a key when it changes', () => {
    expect(after(SECRET)).toEqual([true, false]);
    expect(after(TOKEN)).toEqual([true, false]);
    expect(after('logical/u1/metadata/other', 'ns/abcdef/sys/token/id/b.abcdef')).toEqual([true, true]);
  });

  it.each(['sys/policy/root/p', 'ns/abcdef/sys/policy/abcdef/p', 'core/mounts/u1', 'sys/identity/group/g', 'anything'])(
    'tell everybody when %s changes',
    (key) => {
      expect(after(key)).toEqual([true, false]);
    },
  );

  it.each([
    'core/login-locks/x',
    'core/receipts/slots/n1/0',
    'sys/wrapping/response/x',
    'sys/expire/id/x',
    'sys/token/revoking/x',
    'auth/u2/user/x',
    'core/key-usage',
  ])('do not tell when %s changes, which strangers may have written', (key) => {
    expect(after(key)).toEqual([true, true]);
  });

  it('tell everybody when the whole state is another', () => {
    const versions = new StateVersions();
    const before = { since: versions.now, slots: [], untilMs: 1 };
    versions.applied({ index: 9, keys: [], everything: true });
    expect([versions.holds(before, 0), versions.holds({ ...before, since: versions.now }, 0)]).toEqual([false, true]);
  });
});
