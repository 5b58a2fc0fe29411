import { ApiError } from './api-error.ts';
import { checkedWrite, notingEtag, withPrecondition } from './preconditions.ts';
import { promptUser, prompts } from './prompts.ts';

afterAll(prompts.subscribe(() => prompts.get()[0]?.settle('code')));

const dialog = () => promptUser({ kind: 'mfa', subject: '', methods: [] });
const found = (etag: string) => () => Promise.resolve(new Response('', { headers: { 'x-coffer-etag': etag } }));
const missing = () => Promise.reject(Object.assign(new ApiError(404, ''), { etag: 'none' }));

it.each([
  ['repeats a plain read, and sends its ETag', 'role', found('e'), 'read, write e, read, write e'],
  ['sends the ETag of a read that took a dialog', 'role', () => dialog().then(found('e')), 'read, write e, write e'],
  ['sends the ETag of a missing object', 'role', () => dialog().then(missing), 'read, write none, write none'],
  ['repeats a read without an ETag', 'role', () => dialog().then(found('')), 'read, write, read, write'],
  ['repeats a read of another path', 'roles', () => dialog().then(found('e')), 'read, write, read, write'],
])("%s around the write's dialog", async (_, resource, read, expected) => {
  const sent: string[] = [];
  await checkedWrite(
    () => Promise.allSettled([notingEtag(resource, read)]).then(() => sent.push('read')),
    async () => {
      const send = withPrecondition('role', '', (headers) =>
        Promise.resolve(sent.push(['write', ...Object.values(headers)].join(' '))),
      );
      await send({});
      await dialog();
      await send({});
    },
  );
  expect(sent.join(', ')).toBe(expected);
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
      () => withPrecondition('role', '', send)({}),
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
