import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { ApiError } from '../../../api/api-error.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { useDraftGuard } from '../../../editor/drafts.ts';
import type { FormField } from '../../../engines/api-document.ts';
import { isList, nameProblem } from '../../../engines/layouts/object-kind.ts';
import type { ObjectKind, Values } from '../../../engines/layouts/object-kind.ts';
import { declaredFields, settingOf } from '../../../engines/setting.ts';
import { useApiDocument } from '../../../engines/use-api-document.ts';
import { useStored } from '../../../engines/use-stored.ts';
import type { ActionFailure } from '../../../parts/action.ts';
import { Failure } from '../../../parts/failure.tsx';
import { FormFailure } from '../../../parts/form-failure.tsx';
import { Question } from '../../../parts/question.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { useStatementTemplate } from '../database/use-statement-template.ts';
import { ChangeTable } from './change-table.tsx';
import { ConnectionTest } from './connection-test.tsx';
import { DraftFields } from './draft-fields.tsx';
import { SettingInput } from './setting-input.tsx';
import { useDraft } from './use-draft.ts';

interface ObjectEditorProps {
  readonly mount: string;
  readonly kind: ObjectKind;
  /** Of an existing object in a list. */
  readonly name?: string | undefined;
  /** Suggested texts for a new object, by field name; `name` is its name. */
  readonly suggested?: Readonly<Record<string, string>> | undefined;
  readonly saved: (name: string, warnings: readonly string[]) => void;
  /** Stands beside the submit button. */
  readonly children?: ReactNode;
}

const NAME = { ...settingOf({ name: '', schema: {}, isRequired: true }), label: 'Name' };

/** Creates an object, or edits it starting from its stored values. */
export function ObjectEditor(props: ObjectEditorProps): ReactElement {
  const { mount, kind, name } = props;
  const path = mount + kind.path + (name ?? '');
  const isNew = isList(kind) && name === undefined;
  const { may, known } = useCapabilities([path]);
  const document = useApiDocument(mount);
  const stored = useStored(path, kind, !isNew && may(path, 'read'));
  if (!document.data && document.error)
    return <Failure error={document.error} path="sys/internal/specs/openapi" retry={document.refetch} />;
  if (!stored.data && stored.error) return <Failure error={stored.error} path={path} retry={stored.refetch} />;
  if (!isNew && !stored.data && known && !may(path, 'read'))
    return <p className="read">Editing starts from the stored values, and you may not read {path}.</p>;
  if (!document.data || (!isNew && !stored.data)) return <Wait />;
  return <ObjectForm {...props} fields={declaredFields(document.data, mount, kind)} stored={stored.data?.values} />;
}

interface ObjectFormProps extends ObjectEditorProps {
  readonly fields: readonly FormField[];
  readonly stored: Values | undefined;
}

function ObjectForm(props: ObjectFormProps): ReactElement {
  const { mount, kind, name: given, suggested, saved, children, fields, stored } = props;
  const { groups, draft, edit, changes, body, save, isFieldError } = useDraft(kind, fields, stored, suggested);
  const statementProblem = useStatementTemplate(mount, kind, draft, edit);
  const [isEdited, setEdited] = useState(false);
  const type: typeof edit = (field, text) => {
    edit(field, text);
    setEdited(true);
  };
  const [typedName, setName] = useState(suggested?.name ?? '');
  // Suggested texts are not the user's work.
  const release = useDraftGuard(isEdited && changes.length > 0);
  const [isReviewing, setReviewing] = useState(false);
  const [problem, setProblem] = useState<unknown>();
  const name = isList(kind) ? (given ?? typedName.trim()) : '';
  const subject = `the ${kind.noun} ${name}`.trim();
  const review = (): void => {
    try {
      body();
      const found = isList(kind) ? (nameProblem(kind, name) ?? statementProblem) : undefined;
      setProblem(found === undefined ? undefined : new ApiError(400, found));
      setReviewing(found === undefined);
    } catch (error) {
      setProblem(error);
    }
  };
  const commit = async (): Promise<readonly string[]> => {
    const warnings = await save(mount + kind.path + name);
    release();
    setEdited(false);
    return warnings;
  };
  // The dialog would cover the field.
  const showAtField = ({ error }: ActionFailure): void => {
    if (!isFieldError(error)) return;
    setProblem(error);
    setReviewing(false);
  };
  return (
    <>
      {kind.note && <p className="read">{kind.note}</p>}
      {given !== undefined && !draft.stored && (
        <p className="warn">This {kind.noun} does not exist. Saving creates it.</p>
      )}
      <form
        className="form settings-form"
        onSubmit={(event) => {
          event.preventDefault();
          review();
        }}
      >
        {isList(kind) && given === undefined && <SettingInput setting={NAME} text={typedName} type={setName} />}
        <DraftFields mount={mount} groups={groups} draft={draft} edit={type} canRemoveSecrets={!isList(kind)} />
        {kind.check && <ConnectionTest path={mount + kind.check} body={body} tested={draft} />}
        <FormFailure what="Not saved." error={problem} />
        <p className="row">
          <button className="button primary">Review changes</button>
          {children}
        </p>
      </form>
      {isReviewing && (
        <Question
          title={`Save ${subject}?`}
          action="Save"
          isReady={!draft.stored || changes.length > 0}
          act={commit}
          done={`Saved ${subject}.`}
          after={(warnings) => saved(name, warnings)}
          onFailure={showAtField}
          close={() => setReviewing(false)}
        >
          <ChangeTable changes={changes} isNew={!draft.stored} />
        </Question>
      )}
    </>
  );
}
