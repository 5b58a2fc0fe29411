import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { Transaction } from '@coffer/storage';

const CONFIG = 'sys/activity/config';
/** Vault's. */
export const RETENTION_MONTHS_MAX = 60;

/** How clients are counted, by Vault's names. */
export interface CountingConfig {
  readonly enabled: 'default' | 'enable' | 'disable';
  /** Months that a report covers where its request names no start. */
  readonly default_report_months: number;
  readonly retention_months: number;
}

const DEFAULT: CountingConfig = { enabled: 'default', default_report_months: 12, retention_months: 48 };

const parseConfig = (bytes: Uint8Array): CountingConfig => parseFrozen(bytes) as CountingConfig;

export async function readConfig(reader: Pick<Transaction, 'getParsed'>): Promise<CountingConfig> {
  return (await reader.getParsed(CONFIG, parseConfig)) ?? DEFAULT;
}

export function putConfig(tx: Transaction, config: CountingConfig): void {
  tx.put(CONFIG, encodeJson(config));
}

export const isCounting = ({ enabled }: CountingConfig): boolean => enabled !== 'disable';
