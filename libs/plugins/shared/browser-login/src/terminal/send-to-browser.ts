import { LoginError } from '@coffer/login-method';
import type { LoginSession } from '@coffer/login-method';
import type { ListenPlace } from './hear-browser.ts';
import { openBrowser } from './open-browser.ts';

/** How a user wants to log in with a browser. */
export interface TerminalSettings extends ListenPlace {
  readonly opensBrowser: boolean;
  /** Of the configuration on the command line. */
  textOf(name: string, otherwise: string): string;
}

/** @throws LoginError for a port that is none */
export function terminalSettings({ config }: Pick<LoginSession, 'config'>): TerminalSettings {
  const textOf = (name: string, otherwise: string): string => {
    const value = config[name];
    return typeof value === 'string' && value !== '' ? value : otherwise;
  };
  const port = textOf('port', '8250');
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535) throw new LoginError(`'port' must be a number, not "${port}"`);
  return {
    listenAddress: textOf('listenaddress', 'localhost'),
    port: Number(port),
    opensBrowser: !['1', 't', 'true'].includes(textOf('skip_browser', 'false').toLowerCase()),
    textOf,
  };
}

/** Tells the address of a page, and opens it. @param where completes "Complete the login" */
export function sendToBrowser({ tell }: LoginSession, where: string, url: string, opensBrowser: boolean): void {
  const what = opensBrowser ? 'Launching browser to:' : 'Open the following link in your browser:';
  tell(`Complete the login ${where}. ${what}\n\n    ${url}\n\n`);
  if (!opensBrowser) return;
  openBrowser(url, (reason) => {
    tell(`Could not open a browser (${reason}). Open the URL manually.`);
  });
}
