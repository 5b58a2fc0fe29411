import type { ApiClient } from '@coffer/api-client';
import { systemClock, visibleLine } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';

const INTERVAL_MS = 5000;

/** @returns a function that prints its line if that is a milestone, or if it has printed none for some seconds */
export function progressPrinter({ print }: CommandContext): (line: string, isMilestone?: boolean) => void {
  let printedMs = systemClock.monotonicMs();
  return (line, isMilestone = false) => {
    const nowMs = systemClock.monotonicMs();
    if (!isMilestone && nowMs - printedMs < INTERVAL_MS) return;
    printedMs = nowMs;
    print.error(visibleLine(line));
  };
}

/** A client that slows down for rate limits, and prints why it waits. */
export async function patientClient({ print }: CommandContext, client: ApiClient): Promise<ApiClient> {
  const { PatientClient } = await import('@coffer/import');
  return new PatientClient(client, {}, (message) => print.error(message));
}
