import { writeFileSync } from 'node:fs';

/**
 * Names the process as the launcher was called, for `pidof`, `pkill` and `killall` on Linux. Call it only once SIGHUP
 * is handled: `kill -HUP $(pidof vault)` reaches every process of that name.
 */
export function nameProcess(): void {
  const name = process.env.COFFER_CALLED_AS;
  if (name === undefined || process.platform !== 'linux') return;
  // The title becomes one argument. Without the last space, pidof would take `-config=/etc/vault` for a `vault`.
  process.title = `${[name, ...process.argv.slice(2)].join(' ')} `;
  try {
    writeFileSync('/proc/thread-self/comm', name);
  } catch {
    // Some sandboxes have no writable /proc. This sets the name too, but `ps` shows no arguments.
    process.title = name;
  }
}
