import { visibleLine } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';

/** They contain commands, so they are not wrapped. */
export function showWarnings(print: CommandContext['print'], warnings: readonly string[]): void {
  for (const warning of warnings) print.error(visibleLine(`WARNING! ${warning}`));
}
