import { ApiError } from './api-error.ts';
import { checkedWrite, notingEtag, withPrecondition } from './preconditions.ts';
import { promptUser, prompts } from './prompts.ts';

afterAll(prompts.subscribe(() => prompts.get()[0]?.settle('code')));

const dialog = () => promptUser({ kind: 'mfa', subject: '', methods: [] });
const found = (etag: string) => () => Promise.resolve(new Response('', { headers: { 'x-coffer-etag': etag } }));
const missing = () => Promise.reject(Object.assign(new ApiError(404, ''), { etag: 'none' }));

it.each([
  ['repeats a plain read', 'role', found('e'), 'read, write, read, write'],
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
