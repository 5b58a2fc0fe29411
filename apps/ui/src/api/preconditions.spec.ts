import { ApiError } from './api-error.ts';
import { checkedWrite, notingEtag, withPrecondition } from './preconditions.ts';
import { promptUser, prompts } from './prompts.ts';

afterAll(prompts.subscribe(() => prompts.get()[0]?.settle('code')));

const dialog = () => promptUser({ kind: 'mfa', subject: '', methods: [] });
const found = (etag: string) => () => Promise.resolve(new Response('', { headers: { 'x-coffer-etag': etag } }));
const missing = () => Promise.reject(Object.assign(new ApiError(404, ''), { etag: 'none' }));

describe('the first attempt and the one after a dialog', () => {
  let sent: string[];

  function save(resource: string, read: () => Promise<Response>): Promise<void> {
    sent = [];
    return checkedWrite(
      () => Promise.allSettled([notingEtag(resource, read)]),
      async () => {
        const send = withPrecondition('role', (headers) => Promise.resolve(sent.push(...Object.values(headers))));
        await send({});
        await dialog();
        await send({});
      },
    );
  }

  it.each([
    ['an object', found('e'), 'e'],
    ['a missing object', missing, 'none'],
  ])('carry the ETag of %s', async (_, read, etag) => {
    await save('role', read);
    expect(sent).toEqual([etag, etag]);
  });

  it.each([
    ['a read without an ETag', 'role', found('')],
    ['a read of another path', 'roles', found('e')],
  ])('are not sent after %s', async (_, resource, read) => {
    await expect(save(resource, read)).rejects.toThrow('write it with the CLI');
    expect(sent).toEqual([]);
  });
});

describe('after a change between the check and the write', () => {
  let sent: string[];

  /** @param accepted the ETag with which the write succeeds */
  async function save(check: (reads: number) => unknown, accepted?: string): Promise<void> {
    sent = [];
    let reads = 0;
    const send = (headers: Readonly<Record<string, string>>): Promise<void> => {
      const etag = headers['x-coffer-if-match'];
      sent.push(etag ?? 'unconditional');
      const isRejected = etag !== undefined && etag !== accepted;
      return isRejected ? Promise.reject(new ApiError(400, '', [{ type: 'cas-mismatch' }])) : Promise.resolve();
    };
    await checkedWrite(
      () => notingEtag('role', found(`e${String(++reads)}`)).then(() => check(reads)),
      () => withPrecondition('role', send)({}),
    );
  }

  it('reports what the next check finds', async () => {
    const conflict = new ApiError(409, 'changed');
    const check = (reads: number): void => {
      if (reads > 1) throw conflict;
    };
    await expect(save(check)).rejects.toBe(conflict);
  });

  describe.each([
    ['a plain check', () => undefined],
    ['a check that takes a dialog', dialog],
  ])('that %s finds harmless', (_, check) => {
    it('writes with the new ETag', async () => {
      await save(check, 'e2');
      expect(sent).toEqual(['e1', 'e2']);
    });

    it('gives up if the object keeps changing, and never writes unconditionally', async () => {
      await expect(save(check)).rejects.toMatchObject({ status: 409 });
      expect(sent).toEqual(['e1', 'e2', 'e3']);
    });
  });
});
