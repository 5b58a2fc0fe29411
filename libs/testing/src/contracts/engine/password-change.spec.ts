import { RequestError, badRequest, collection, definePasswordChange, definePath } from '@coffer/sdk';
import type { ChangingPassword, EngineType, MountContext } from '@coffer/sdk';
import { openEngine } from './open-engine.ts';

interface Login extends ChangingPassword {
  readonly password: string;
}

const logins = collection<Login>('');

/** A server with one password, which only changes for who knows it. */
function lock() {
  const server = {
    password: 'first',
    asked: [] as string[],
    fault: undefined as Error | undefined,
    takes: true,
    remembers: false,
    /** Applied just before the next change. */
    delayed: undefined as string | undefined,
  };
  let made = 0;
  const changing = definePasswordChange('lock', {
    records: logins,
    make: () => Promise.resolve(`made-${String(++made)}`),
    change: async (_: { readonly mount: MountContext }, { password: present, nextPassword }, { password }) => {
      server.asked.push(password);
      await Promise.resolve();
      server.password = server.delayed ?? server.password;
      if (server.remembers && server.password === password) throw badRequest('it is the present one');
      if (server.password !== present && server.password !== nextPassword) throw new Error('locked out');
      if (server.takes) server.password = password;
      if (server.fault) throw server.fault;
    },
    isSet: (_, _login, { password }) => Promise.resolve(server.password === password),
    keep: (_, login, { password }) => ({ ...login, password }),
  });
  const type: EngineType<{ readonly mount: MountContext }> = {
    help: { synopsis: 'Locks.', description: 'One.' },
    paths: [
      definePath('rotate', {
        fields: {},
        help: { synopsis: 'Rotates.' },
        update: {
          summary: 'Rotate',
          handler: async (own: { readonly mount: MountContext }, _, context): Promise<undefined> => {
            await changing.inRequest(own, 'login', context);
          },
        },
      }),
    ],
    intentTypes: [changing],
    create: (mount) => ({ mount }),
  };
  return { server, type };
}

async function opened() {
  const { server, type } = lock();
  const engine = await openEngine(type, { conflicts: true });
  await engine.mount.transact((view) => logins.put(view, 'login', { password: 'first' }));
  const stored = () => logins.get(engine.mount.view, 'login');
  return { server, engine, stored };
}

describe('a password that is changed outside', () => {
  it('changes once for each request, one after the other', async () => {
    const { server, engine, stored } = await opened();
    await Promise.all([engine.update('rotate'), engine.update('rotate'), engine.update('rotate')]);
    expect(server.asked).toEqual(['made-1', 'made-2', 'made-3']);
    expect(await stored()).toEqual({ password: server.password });
    await engine.close();
  });

  it('is kept where a retry is rejected because the first attempt arrived late', async () => {
    const { server, engine, stored } = await opened();
    Object.assign(server, { fault: new RequestError('internal', 'timeout'), takes: false, remembers: true });
    await expect(engine.update('rotate')).rejects.toThrow('timeout');
    server.delayed = 'made-1';
    await engine.clock.advance(60_000);
    expect(await stored()).toEqual({ password: 'made-1' });
    await engine.close();
  });

  it('stays where the server refuses another one', async () => {
    const { server, engine, stored } = await opened();
    Object.assign(server, { fault: badRequest('too short'), takes: false });
    await expect(engine.update('rotate')).rejects.toThrow('too short');
    await engine.clock.advance(60_000);
    expect(server.asked).toEqual(['made-1']);
    expect(await stored()).toEqual({ password: 'first' });
    await engine.close();
  });

  it.each([true, false])(
    'is given up where the server refuses it later, unless it has it already: %s',
    async (takes) => {
      const { server, engine, stored } = await opened();
      Object.assign(server, { fault: new RequestError('internal', 'no answer'), takes, remembers: true });
      await expect(engine.update('rotate')).rejects.toThrow('no answer');
      Object.assign(server, { fault: badRequest('too short'), takes: false });
      await engine.clock.advance(60_000);
      expect(new Set(server.asked)).toEqual(new Set(['made-1']));
      expect(await stored()).toEqual({ password: takes ? 'made-1' : 'first' });
      await engine.close();
    },
  );

  it.each([true, false])(
    'is set until that has succeeded where nobody knows whether it was taken: %s',
    async (takes) => {
      const { server, engine, stored } = await opened();
      Object.assign(server, { fault: new RequestError('internal', 'no answer'), takes });
      await expect(engine.update('rotate')).rejects.toThrow('no answer');
      expect(await stored()).toEqual({ password: 'first', nextPassword: 'made-1' });
      const next = await engine.takenOver();
      Object.assign(server, { fault: undefined, takes: true });
      await next.clock.advance(60_000);
      expect(new Set(server.asked)).toEqual(new Set(['made-1']));
      expect(server.password).toBe('made-1');
      expect(await logins.get(next.mount.view, 'login')).toEqual({ password: 'made-1' });
      await next.close();
    },
  );
});
