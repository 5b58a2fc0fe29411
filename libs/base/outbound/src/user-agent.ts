/** For requests that set none: web application firewalls reject requests without the header. */
export const USER_AGENT = 'Coffer';
