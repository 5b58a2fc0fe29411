/** An auth method with roles and users, as a program. The client chooses its login’s metadata and internal data. */
import { RequestError, applyTokenFields, collection, definePath, field, tokenFields } from '@coffer/sdk';
import type { AuthMethodType, TokenParameters } from '@coffer/sdk';
import { serve } from './serve.ts';

const grants = collection<TokenParameters>('grant/');

const grantPath = (folder: string) =>
  definePath(`${folder}/:name`, {
    fields: { name: field.name('Its name.', { spelling: 'folded' }), ...tokenFields },
    help: { synopsis: `One of the ${folder}.` },
    update: {
      summary: 'Write',
      handler: (_: null, fields, { view }): undefined => {
        grants.put(view, `${folder}/${fields.name}`, applyTokenFields(fields));
      },
    },
    delete: {
      summary: 'Delete',
      handler: (_: null, { name }, { view }): undefined => {
        grants.delete(view, `${folder}/${name}`);
      },
    },
  });

const login = definePath('login', {
  fields: {
    path: field.lowerCaseString('Path of the role or user.'),
    metadata: field.keyValues('Metadata of the token.'),
    internal: field.keyValues('Internal data of the token.'),
  },
  help: { synopsis: 'Logs in.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    handler: async (_: null, { path = '', metadata = {}, internal = {} }, { view }) => {
      const parameters = await grants.get(view, path);
      if (!parameters) throw new RequestError('invalid-credentials');
      const { policies } = parameters;
      return { login: { displayName: 'client', metadata, internal, policies, parameters, renewable: true } };
    },
  },
});

const type: AuthMethodType<null> = {
  help: { synopsis: 'A sample.', description: 'It has roles and users.' },
  paths: [grantPath('roles'), grantPath('users'), login],
  create: () => null,
};

serve({ kind: 'auth', type });
