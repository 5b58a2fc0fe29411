let isDone = false;

/**
 * Node reads `NODE_USE_SYSTEM_CA` only at its start, and the portable entry point sets it later. The launcher sets
 * `COFFER_LATER_SYSTEM_CA` for a command that seldom needs the system's CAs. Call this before the default CAs are used,
 * and not earlier: it takes longer than a short command.
 */
export function applySystemCa(): void {
  if (isDone) return;
  isDone = true;
  const isWanted = process.env.NODE_USE_SYSTEM_CA === '1' || process.env.COFFER_LATER_SYSTEM_CA === '1';
  if (!isWanted || process.execArgv.includes('--use-system-ca')) return;
  const tls = process.getBuiltinModule('node:tls');
  tls.setDefaultCACertificates([...new Set([...tls.getCACertificates(), ...tls.getCACertificates('system')])]);
}
