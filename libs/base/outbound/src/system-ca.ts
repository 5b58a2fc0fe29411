let isDone = false;

/**
 * Node reads `NODE_USE_SYSTEM_CA` only at its start, and the portable entry point sets it later. Call this before the
 * default CAs are used, and not earlier: it takes longer than a short command.
 */
export function applySystemCa(): void {
  if (isDone) return;
  isDone = true;
  if (process.env.NODE_USE_SYSTEM_CA !== '1' || process.execArgv.includes('--use-system-ca')) return;
  const tls = process.getBuiltinModule('node:tls');
  tls.setDefaultCACertificates([...new Set([...tls.getCACertificates(), ...tls.getCACertificates('system')])]);
}
