import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { encodePath } from '../../../api/call.ts';
import { namespace } from '../../../api/namespace.ts';
import {
  csrStep,
  defaultIssuerStep,
  enableStep,
  importStep,
  rootStep,
  signStep,
  urlsStep,
} from '../../../engines/pki-plans.ts';
import { valueOf } from '../../../engines/setting.ts';
import { useAllMounts } from '../../../engines/use-api-document.ts';
import { fieldError } from '../../../parts/field-error.ts';
import { pathOf } from '../../admin/form-values.ts';
import { guideSetting } from '../guide-setting.ts';
import { mountPathOf } from '../mount-path.ts';
import { DOMAINS, INTERMEDIATE_TTL, KEY_TYPE } from './ca-settings.ts';
import { PlanForm } from './plan-form.tsx';

const GROUPS = {
  'Root CA': {
    rootName: guideSetting('Root common name', { description: 'For example, Example Root CA.' }),
    rootPath: guideSetting('Root path', { description: 'A new mount, which signs only intermediate CAs.' }),
    rootTtl: guideSetting('Root lifetime', { format: 'duration', description: '87600h is ten years.' }),
  },
  'Intermediate CA': {
    name: guideSetting('Intermediate common name', { description: 'For example, Example Issuing CA.' }),
    path: guideSetting('Intermediate path', { description: 'A new mount, which issues certificates.' }),
    ttl: guideSetting('Intermediate lifetime', { format: 'duration', description: "Shorter than the root's." }),
    domains: DOMAINS,
  },
  Both: {
    keyType: KEY_TYPE,
    address: guideSetting('Coffer address', { description: 'Where clients fetch CA certificates and CRLs.' }),
  },
};

const FIRST = {
  ...{ rootName: '', rootPath: 'pki-root', rootTtl: '87600h', keyType: 'ec', address: location.origin },
  ...{ name: '', path: 'pki-int', ttl: INTERMEDIATE_TTL, domains: '' },
};

interface CreateHierarchyProps {
  /** With the mount of the intermediate CA. */
  readonly done: (mount: string, warnings: readonly string[]) => void;
}

/** Creates a root CA and an intermediate CA, each in a mount of its own. */
export function CreateHierarchy({ done }: CreateHierarchyProps): ReactElement {
  const queries = useQueryClient();
  const { data: mounts = [] } = useAllMounts();
  const [texts, setTexts] = useState(FIRST);
  const [root, mount] = [mountPathOf(texts.rootPath), mountPathOf(texts.path)];
  const { keyType, ttl } = texts;
  const prefix = namespace() === '' ? '' : encodePath(mountPathOf(namespace()));
  const api = `${texts.address.trim().replace(/\/+$/, '')}/v1/${prefix}`;
  const constraints = { max_path_length: 0, permitted_dns_domains: valueOf(DOMAINS, texts.domains) };
  const intermediate = { mount, commonName: texts.name, ttl, keyType, constraints };
  const validate = (): void => {
    for (const [label, text] of Object.entries({ 'Root path': texts.rootPath, 'Intermediate path': texts.path })) {
      const path = `${pathOf(label, text)}/`;
      if (mounts.some((each) => each.path === path)) throw fieldError(label, `${path} is already in use`);
    }
    if (root === mount) throw fieldError('Intermediate path', 'must differ from the root path');
    if (!/^https?:\/\//.test(api) || !URL.canParse(api))
      throw fieldError('Coffer address', 'expected an http or https URL');
  };
  return (
    <PlanForm
      groups={GROUPS}
      texts={texts}
      type={(name, text) => setTexts({ ...texts, [name]: text })}
      steps={[
        enableStep(root, texts.rootTtl, ['rootPath', 'rootTtl']),
        enableStep(mount, ttl, ['path']),
        urlsStep(root, api),
        urlsStep(mount, api),
        rootStep({ mount: root, commonName: texts.rootName, ttl: texts.rootTtl, keyType }),
        csrStep(intermediate),
        signStep(intermediate, root),
        importStep(mount),
        defaultIssuerStep(mount),
      ]}
      action="Create both CAs"
      validate={validate}
      done={(warnings) => {
        // The next form is made from the API document, which must have the new paths.
        void queries.resetQueries({ queryKey: ['api'] });
        done(mount, warnings);
      }}
    />
  );
}
