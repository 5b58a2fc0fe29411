import { jest } from '@jest/globals';
import { ask, askNames, askText } from './ask.ts';

/** What goes out, and what comes back to it. */
function answerWith(status: number, body: string): { readonly asked: string[] } {
  const asked: string[] = [];
  const page = globalThis as Record<string, unknown>;
  page.location = { origin: 'http://127.0.0.1:8200' };
  page.localStorage = page.sessionStorage = { getItem: () => null, setItem: () => undefined };
  jest.spyOn(globalThis, 'fetch').mockImplementation((url, init) => {
    asked.push([init?.method, String(url), init?.body].filter((part) => part !== undefined).join(' '));
    return Promise.resolve(new Response(body === '' ? null : body, { status }));
  });
  return { asked };
}

it('puts the parts of a path where they belong, and other fields where the server reads them', async () => {
  const { asked } = answerWith(204, '');
  await ask('POST sys/policies/acl/{name}', { name: 'a b/c', policy: 'x', cas: 0 });
  await ask('DELETE sys/policies/acl/{name}', { name: 'a' });
  await askText('LIST sys/policies/acl');
  expect(asked).toEqual([
    'POST /ui/v1/sys/policies/acl/a%20b/c {"policy":"x","cas":0}',
    'DELETE /ui/v1/sys/policies/acl/a',
    'GET /ui/v1/sys/policies/acl?list=true',
  ]);
});

it('finds no names where there is nothing', async () => {
  answerWith(404, '{"errors":[]}');
  expect(await askNames('LIST sys/policies/acl')).toEqual([]);
});

it('does not take a request that a control group holds for done', async () => {
  answerWith(200, '{"data":null,"wrap_info":{"token":"t"}}');
  await expect(ask('DELETE sys/policies/acl/{name}', { name: 'a' })).rejects.toThrow('requires approval');
  expect(await ask('DELETE sys/policies/acl/{name}', { name: 'a' }, { isWrapped: true })).toHaveProperty('wrap_info');
  answerWith(200, '{"data":{"wrap_info":{"a":1}},"wrap_info":null}');
  expect(await ask('GET sys/policies/acl/{name}', { name: 'a' })).toHaveProperty('data');
});

it('does not compile with what the server does not know', () => {
  const wrong = [
    // @ts-expect-error no such path
    () => ask('GET sys/policies/acls/{name}', { name: 'a' }),
    // @ts-expect-error no such method there
    () => ask('PUT sys/policies/acl/{name}', { name: 'a' }),
    // @ts-expect-error no such field
    () => ask('POST sys/policies/acl/{name}', { name: 'a', text: 'x' }),
    // @ts-expect-error nor where it comes from elsewhere
    () => ask('POST sys/policies/acl/{name}', { ...{ name: 'a', text: 'x' } }),
    // @ts-expect-error of another type
    () => ask('POST sys/policies/acl/{name}', { name: 'a', cas: '1' }),
    // @ts-expect-error a part of the path is missing
    () => ask('DELETE sys/policies/acl/{name}'),
  ];
  expect(wrong).toHaveLength(6);
});
