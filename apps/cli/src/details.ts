export { DETAILS_HEADERS } from '@coffer/api-client';
