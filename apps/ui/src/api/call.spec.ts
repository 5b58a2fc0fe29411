import { sessionHeaders } from './call.ts';

it('sends the namespace as UTF-8', () => {
  const storage = { getItem: () => '財務', setItem: () => undefined };
  Object.assign(globalThis, { location: { origin: '' }, localStorage: storage, sessionStorage: storage });
  const sent = new Headers({ 'x-vault-namespace': sessionHeaders()['x-vault-namespace'] ?? '' });
  expect(Buffer.from(sent.get('x-vault-namespace') ?? '', 'latin1').toString()).toBe('財務');
});
