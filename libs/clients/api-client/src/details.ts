/** Asks for error details and client names. Vault ignores it. */
export const DETAILS_HEADERS = { 'X-Coffer-Details': 'true' } as const;
