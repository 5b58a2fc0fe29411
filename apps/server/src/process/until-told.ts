import type { INestApplicationContext } from '@nestjs/common';
import type { Log } from '@coffer/kernel';
import { RequestsInFlight } from '@coffer/core-pipeline';
import { LOG } from '../logging/logging.module.ts';
import { ENDS, describeOnSignal } from './signals.ts';
import type { Supervisor } from './supervisor.ts';

/**
 * Resolves when the server has ended gracefully, as SIGINT, SIGTERM and SIGQUIT ask for; a second one ends the process
 * at once, which Nest's own handlers (`enableShutdownHooks`) would not. SIGHUP reloads, SIGUSR2 describes.
 *
 * @param complain tells people
 * @param reload what SIGHUP does; never rejects
 * @param supervisor hears how the server is
 */
export function untilTold(
  server: INestApplicationContext,
  complain: (text: string) => void,
  reload: () => Promise<void>,
  supervisor: Supervisor,
): Promise<void> {
  const inFlight = server.get(RequestsInFlight);
  describeOnSignal(server.get<Log>(LOG), () => inFlight.size);
  process.on('SIGHUP', () => {
    supervisor.tell('reloading');
    void reload().then(() => supervisor.tell('ready'));
  });
  supervisor.tell('ready');
  return new Promise((resolve, reject) => {
    let ending = false;
    const end = (signal: NodeJS.Signals): void => {
      // The kubelet sends its own SIGTERM right after a preStop hook that ran `kill $(pidof vault)`.
      if (ending && signal === 'SIGTERM' && process.env.KUBERNETES_SERVICE_HOST) return;
      if (ending) process.exit(1);
      ending = true;
      complain('==> Coffer shutdown triggered');
      supervisor.tell('stopping');
      server.close().then(resolve, reject);
    };
    for (const signal of ENDS) process.on(signal, end);
  });
}
