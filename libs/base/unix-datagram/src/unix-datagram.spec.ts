import { openDatagram } from './unix-datagram.ts';

it('fails clearly on another system than Linux', () => {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  try {
    expect(() => openDatagram('/nonexistent/syslog', 'connect')).toThrow('supported on Linux only, not on darwin');
  } finally {
    Object.defineProperty(process, 'platform', { value: platform });
  }
});
