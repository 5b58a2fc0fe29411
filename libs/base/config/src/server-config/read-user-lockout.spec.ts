import { parseServerConfig } from './load-server-config.ts';

const parse = (text: string) => parseServerConfig(`${text}\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }`);

describe('user_lockout', () => {
  it('is read by type, as Vault writes it', () => {
    const { userLockout, notes } = parse(`
      user_lockout "all" {
        lockout_threshold = "10"
        lockout_duration = "1h"
        lockout_counter_reset = 30
      }
      user_lockout "LDAP" {
        disable_lockout = "true"
        lockout_treshold = 1
      }`);
    expect(userLockout).toEqual({
      all: { threshold: 10, durationSeconds: 3600, counterResetSeconds: 30 },
      ldap: { disabled: true },
    });
    expect(notes).toMatchObject([{ key: 'lockout_treshold', kind: 'unknown' }]);
  });

  it.each([
    ['user_lockout "cert" {}', 'user_lockout "cert": expected one of all, approle'],
    ['user_lockout "all" { lockout_threshold = -1 }', 'lockout_threshold: expected an integer'],
  ])('refuses %s', (text, complaint) => {
    expect(() => parse(text)).toThrow(complaint);
  });
});
