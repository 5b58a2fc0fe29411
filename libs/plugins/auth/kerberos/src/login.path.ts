import { userName } from '@coffer/outside-login';
import { RequestError, badRequest, definePath, field, isAllowedFrom } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Principal } from './accept-ticket.ts';
import { peopleConfig, serviceConfig } from './config.ts';
import { policiesOf } from './groups.path.ts';
import { judgingHeader } from './judge-header.work.ts';
import type { Kerberos } from './kerberos.ts';

/** 401, which says by which scheme to come again (RFC 4559, 4.1). */
function unauthorized(reason: string): RequestError {
  const body = `${JSON.stringify({ errors: [reason] })}\n`;
  const headers = { 'www-authenticate': 'Negotiate' };
  return new RequestError('permission-denied', reason, {
    raw: { status: 401, contentType: 'application/json', body, headers },
  });
}

/**
 * Names of another realm may be those of others here. So clients come from the service's own one, or from that which
 * the directory is for.
 */
function judgeRealm({ realm, serviceRealm }: Principal, domain: string): void {
  if (domain !== '' && realm !== domain)
    throw badRequest(`identity domain of "${realm}" doesn't match LDAP upndomain of "${domain}"`);
  if (domain === '' && realm !== serviceRealm)
    throw badRequest(`the realm "${realm}" is not that of the service: set upndomain of config/ldap to let it in`);
}

/**
 * One name for all spellings of a directory. Signs that become a slash by that make no other parts.
 *
 * @throws RequestError for names that stand for nobody, or could stand for several
 */
function nameOf({ parts }: Principal, isCaseSensitive: boolean): string {
  const names = parts.map((part) => userName(part, isCaseSensitive));
  if (parts[0] === 'WELLKNOWN' || names.length === 0 || names.some((name) => name === '' || name.includes('/')))
    throw badRequest('the ticket names no user: expected parts without a slash, and not WELLKNOWN');
  return names.join('/');
}

export const loginPath = definePath('login', {
  fields: {
    authorization: field.string('In place of the header Authorization: Negotiate, and a token of SPNEGO in base64.', {
      default: '',
      secret: true,
    }),
  },
  help: { synopsis: 'Logs in with a ticket of Kerberos, in the header Authorization (SPNEGO).' },
  unauthenticated: true,
  login: true,
  headers: ['authorization'],
  read: {
    summary: 'Ask how to log in',
    handler: (): never => {
      throw unauthorized('authentication required');
    },
  },
  update: {
    summary: 'Log in',
    handler: async (kerberos: Kerberos, { authorization }, { view, request, nowMs, offLoop }): Promise<Response> => {
      const [service, people] = await Promise.all([serviceConfig.get(view), peopleConfig.get(view)]);
      if (!service) throw new RequestError('mistake', 'backend kerberos not configured');
      if (!people) throw new RequestError('mistake', 'ldap backend not configured');
      const { parameters, search } = people;
      const { remoteAddress } = request.connection;
      if (!isAllowedFrom(remoteAddress, parameters.boundCidrs)) throw new RequestError('permission-denied');
      const header = String(request.headers.authorization ?? authorization);
      // Most requests without a ticket are the first of a client that has one.
      if (header === '') throw unauthorized('authentication required');
      const judged = await offLoop(judgingHeader, header, service, { nowMs, remoteAddress });
      if ('refusal' in judged) throw unauthorized(judged.refusal);
      const { principal } = judged;
      judgeRealm(principal, search.upndomain);
      const name = nameOf(principal, search.case_sensitive_names);
      if (await kerberos.proofs.get(view, principal.proof))
        throw unauthorized('the ticket was sent before: ask for a token with a new authenticator (KRB_AP_ERR_REPEAT)');
      const [short = name] = service.removesInstance ? name.split('/') : [];
      const groups = await kerberos.groupsFor(request, people, short);
      const policies = await policiesOf(view, groups);
      kerberos.proofs.put(view, principal.proof, true);
      return {
        login: {
          displayName: name,
          policies: [...parameters.policies, ...policies],
          metadata: { user: name, domain: principal.realm },
          alias: { name },
          ...(service.addsGroupAliases ? { groupAliases: groups.filter((group) => group !== '') } : {}),
          parameters,
          renewable: false,
        },
      };
    },
  },
});
