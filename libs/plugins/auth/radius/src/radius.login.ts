import { passwordLogin } from '@coffer/login-method';

export const radiusLogin = passwordLogin({ type: 'radius', users: 'a RADIUS server' });
