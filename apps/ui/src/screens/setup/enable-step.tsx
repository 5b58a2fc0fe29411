import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { MOUNTING } from '../../engines/mounting.ts';
import { send } from '../../engines/stored-object.ts';
import { useAllMounts } from '../../engines/use-api-document.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { pathOf } from '../admin/form-values.ts';
import { ListingOption } from '../engines/listing-option.tsx';
import { SettingInput } from '../engines/settings/setting-input.tsx';
import { guideSetting } from './guide-setting.ts';
import type { Guide } from './guides.ts';
import { mountPathOf } from './mount-path.ts';

const PATH = guideSetting('Path', { description: 'The prefix of its API paths.' });
const DESCRIPTION = guideSetting('Description', {}, false);

interface EnableStepProps {
  readonly guide: Guide;
  readonly done: (mount: string) => void;
}

/** Enables the mount, or continues with one of the same type, so that an interrupted guide can be resumed. */
export function EnableStep({ guide: { kind, type, isListed: canList = false }, done }: EnableStepProps): ReactElement {
  const queries = useQueryClient();
  const { data: mounts } = useAllMounts();
  const [typed, setTyped] = useState<string>(type);
  const [description, setDescription] = useState('');
  const [isListed, setListed] = useState(canList);
  const path = mountPathOf(typed);
  const mount = kind === 'auth' ? `auth/${path}` : path;
  const exists = mounts?.some((each) => each.path === mount && each.type === type) ?? false;
  const enable = async (): Promise<void> => {
    const name = pathOf(PATH.label, typed);
    const config = isListed ? { listing_visibility: 'unauth' } : {};
    if (!exists) await send('POST', MOUNTING[kind] + name, { type, description, config });
    // The next form is made from the API document, which must have the new paths.
    await queries.resetQueries({ queryKey: ['api'] });
    done(mount);
  };
  return (
    <ActForm action={exists ? 'Continue' : 'Enable'} isReady={mounts !== undefined} act={enable}>
      <SettingInput setting={PATH} text={typed} type={setTyped} />
      {exists ? (
        <p className="read">{mount} is already enabled. Continue to change its settings, or choose another path.</p>
      ) : (
        <>
          <SettingInput setting={DESCRIPTION} text={description} type={setDescription} />
          {canList && <ListingOption isListed={isListed} set={setListed} />}
        </>
      )}
    </ActForm>
  );
}
