import { userInfo } from 'node:os';
import { idOf } from './owner.ts';

describe('the owner of a file', () => {
  it('is known by name and by number (needs Linux: users in /etc/passwd)', () => {
    const { username, uid } = userInfo();
    expect(idOf('user', username)).toBe(uid);
    expect(idOf('group', '1234')).toBe(1234);
    expect(idOf('group', '')).toBeUndefined();
  });

  it('is a mistake of the operator where this machine has none of that name', () => {
    expect(() => idOf('user', 'no-such-user')).toThrow(
      expect.objectContaining({ name: 'TemplateError', message: 'user "no-such-user" does not exist on this machine' }),
    );
  });
});
