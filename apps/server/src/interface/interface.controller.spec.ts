import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ExpressAdapter } from '@nestjs/platform-express';
import type { Express } from 'express';
import type { InterfaceFile } from './built-interface.ts';
import { interfacePages } from './interface-pages.ts';

const file: InterfaceFile = {
  contentType: 'text/html',
  etag: '"a"',
  forms: new Map([
    ['identity', Buffer.from('plain')],
    ['br', Buffer.from('small')],
  ]),
};

it('judges no compressions that a client lists without end', async () => {
  const settings = { uiHeaders: () => Promise.resolve(new Map()) };
  const pages = interfacePages(settings, () => Promise.resolve(new Map([['index.html', file]])));
  const server = createServer(new ExpressAdapter().getInstance<Express>().use(pages));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const codingFor = async (accepted: string): Promise<string | null> => {
    const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/ui/`;
    const answer = await fetch(url, { method: 'HEAD', headers: { 'accept-encoding': accepted } });
    return answer.headers.get('content-encoding');
  };
  expect(await codingFor('gzip, br')).toBe('br');
  expect(await codingFor(`${'a,'.repeat(1000)}br`)).toBeNull();
  server.closeAllConnections();
  server.close();
});
