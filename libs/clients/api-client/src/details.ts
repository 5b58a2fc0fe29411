/** Asks for error details and client names. Vault and older releases ignore it. */
export const DETAILS_HEADERS = { 'X-Coffer-Details': 'true' } as const;
