import { expect, it } from '@jest/globals';
import { lockoutSettings } from './lockout-settings.ts';

it('the environment turns lockout off or on, and a mistake in it stops the start', () => {
  const byType = { all: { threshold: 2 } };
  expect(lockoutSettings(byType, { VAULT_DISABLE_USER_LOCKOUT: '' })).toEqual({ byType });
  expect(lockoutSettings(byType, { VAULT_DISABLE_USER_LOCKOUT: 'True' })).toEqual({ byType, disabled: true });
  const both = { COFFER_DISABLE_USER_LOCKOUT: '0', VAULT_DISABLE_USER_LOCKOUT: '1' };
  expect(lockoutSettings(undefined, both)).toEqual({ disabled: false });
  expect(() => lockoutSettings(byType, { VAULT_DISABLE_USER_LOCKOUT: 'yes' })).toThrow('expected true or false');
});
