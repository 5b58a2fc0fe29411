import { describeEngine } from '@coffer/testing';
import { ScepMethod } from './scep.engine.ts';

describeEngine('scep', new ScepMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('role/factory', { auth_type: 'static-challenge', challenge: 'secret' });
  },
});
