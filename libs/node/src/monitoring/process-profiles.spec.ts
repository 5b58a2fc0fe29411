import { withoutRootToken } from './process-profiles.ts';

describe('the command line in sys/pprof', () => {
  it.each([
    ['server -dev-root-token-id=secret -dev', 'server -dev-root-token-id=redacted -dev'],
    ['server --dev-root-token-id secret -dev', 'server --dev-root-token-id redacted -dev'],
  ])('has no root token of %s', (line, shown) => {
    expect(withoutRootToken(line.split(' ')).join(' ')).toBe(shown);
  });
});
