import { spawn } from 'node:child_process';

/** The program that opens an address in the browser that a person likes best. */
const OPENERS: Readonly<Partial<Record<NodeJS.Platform, readonly string[]>>> = {
  darwin: ['open'],
  // By its name alone, Windows would prefer a program in the working directory.
  win32: [`${process.env.SystemRoot ?? 'C:\\Windows'}\\System32\\rundll32.exe`, 'url.dll,FileProtocolHandler'],
};

/** @param failed hears why, if it does not work: there may be no screen */
export function openBrowser(url: string, failed: (reason: string) => void): void {
  // The server names it: it must not become a file, a program or an option.
  if (!/^https?:\/\//.test(url)) {
    failed('the URL is not http or https');
    return;
  }
  const [program = '', ...options] = OPENERS[process.platform] ?? ['xdg-open'];
  const opener = spawn(program, [...options, url], { stdio: 'ignore', detached: true });
  opener.on('error', (error) => {
    failed(error.message);
  });
  opener.on('exit', (status) => {
    if (status !== 0 && status !== null) failed(`${program} exited with status ${String(status)}`);
  });
  opener.unref();
}
