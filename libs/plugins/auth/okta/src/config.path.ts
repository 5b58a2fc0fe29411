import {
  applyTokenFields,
  badRequest,
  definePath,
  deprecatedFields,
  describeOlder,
  describeTokenParameters,
  field,
  olderTokenFields,
  tokenFields,
  withNewerNames,
} from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { configs, serverOf } from './config.ts';
import type { Config } from './config.ts';
import type { Okta } from './okta.ts';

const { ttl, max_ttl } = olderTokenFields;
const OLDER_NAMES = { ttl: 'token_ttl', max_ttl: 'token_max_ttl' };

export const configPath = definePath('config', {
  fields: {
    org_name: field.string('Name of the organization: the first part of its address.'),
    organization: field.string('The same under an older name.', { deprecated: true, newerName: 'org_name' }),
    api_token: field.string('A token of an administrator who may read groups.', { secret: true }),
    token: field.string('The same under an older name.', { secret: true, deprecated: true, newerName: 'api_token' }),
    base_url: field.string("Domain of Okta, if not okta.com: 'okta-emea.com', 'oktapreview.com'."),
    production: field.bool('Without base_url: false stands for oktapreview.com.', { deprecated: true }),
    bypass_okta_mfa: field.bool("Whether a password is enough where Okta wants a second factor: use Coffer's then."),
    ttl,
    max_ttl,
    ...tokenFields,
  },
  help: { synopsis: 'Says whose people may log in.' },
  read: {
    summary: 'The configuration, without the token',
    handler: async (_: Okta, _fields, { view }): Promise<Response | undefined> => {
      const found = await configs.get(view);
      if (!found) return undefined;
      return {
        data: {
          org_name: found.organization,
          organization: found.organization,
          ...(found.domain !== '' && { base_url: found.domain }),
          ...(found.isProduction !== undefined && { production: found.isProduction }),
          bypass_okta_mfa: found.skipsSecondFactor,
          ...describeTokenParameters(found.parameters),
          ...describeOlder(found.parameters, OLDER_NAMES, found.older),
        },
      };
    },
  },
  update: {
    summary: 'Set the configuration; what is not sent stays',
    handler: async (_: Okta, sent, { view }): Promise<undefined> => {
      const before = await configs.get(view);
      const organization = sent.org_name || sent.organization || (sent.org_name ?? before?.organization ?? '');
      const apiToken = (sent.api_token || sent.token) ?? sent.api_token;
      const domain = sent.base_url ?? before?.domain ?? '';
      const isProduction = sent.production ?? before?.isProduction;
      if (organization === '') throw badRequest('org_name is missing');
      if (!/^[A-Za-z0-9-]+$/.test(organization)) throw badRequest('org_name: expected letters, digits and "-"');
      if (domain !== '' && !/^[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)+$/.test(domain))
        throw badRequest('base_url: expected a domain: okta.com');
      const config: Config = {
        organization,
        domain,
        ...(domain === '' && isProduction !== undefined && { isProduction }),
        apiToken: apiToken ?? before?.apiToken ?? '',
        skipsSecondFactor: sent.bypass_okta_mfa ?? before?.skipsSecondFactor ?? false,
        parameters: applyTokenFields(withNewerNames(sent), before?.parameters),
        older: deprecatedFields(sent, OLDER_NAMES, before?.older),
      };
      const isElsewhere = before && serverOf(before).join('.') !== serverOf(config).join('.');
      if (isElsewhere && before.apiToken !== '' && apiToken === undefined)
        throw badRequest('another organization wants the api_token again');
      configs.put(view, config);
    },
  },
});
