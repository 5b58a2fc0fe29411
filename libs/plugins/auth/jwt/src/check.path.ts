import { badRequest, definePath, returns, strictCredentialGuard } from '@coffer/sdk';
import { failureOf, tryConfig } from './check-config.ts';
import { configFields, configOf } from './config.path.ts';
import { configs, hasClient } from './config.ts';
import type { JwtMount } from './jwt-mount.ts';

export const checkPath = definePath('check', {
  fields: configFields,
  help: {
    synopsis: "Tests that the issuer's discovery document and signing keys can be fetched. Changes nothing.",
    description: 'Without fields it tests the stored configuration, otherwise the one that config would store.',
  },
  effect: 'ordinary',
  update: {
    summary: 'Test the connection',
    response: returns.empty,
    handler: async ({ mount }: JwtMount, sent, { view, request }) => {
      const stored = await configs.get(view);
      const isStored = Object.keys(request.data).length === 0;
      const tested = isStored ? stored : configOf(sent, stored, mount.random.uuid(), strictCredentialGuard);
      if (!tested) throw badRequest('the auth method is not configured: write config, or send its fields');
      const failure = await (isStored ? failureOf(mount, tested) : tryConfig(mount, tested, sent));
      if (failure !== undefined) throw badRequest(failure);
      const warnings: string[] = [];
      if (tested.publicKeys.length > 0) warnings.push('the keys are static: there is no connection to test');
      if (hasClient(tested)) warnings.push('the provider verifies the client ID and secret only during a login');
      return { warnings };
    },
  },
});
