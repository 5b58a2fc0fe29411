import { useEffect } from 'react';
import type { ReactElement } from 'react';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { useMayTry } from '../../api/capabilities.ts';
import { namespace, signInNamespace } from '../../api/namespace.ts';
import { RecentRefusals } from '../../audit/recent-refusals.tsx';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useSession } from '../../session/session.ts';
import { OF } from '../access/access-api.ts';
import { ReviewLink } from '../access/access-links.tsx';
import { AskForm } from './ask-form.tsx';
import { copiesOfQuestion, isLogged, isOwn, operationOf, searchOf, useExplained } from './explained.ts';
import type { Asked } from './explained.ts';
import { Verdict } from './verdict.tsx';
import { OwnTokenLink, Whose } from './whose.tsx';
import './why.css';

/** In another namespace, the name of the signed-in user is somebody else's. */
const isHome = (): boolean => namespace() === signInNamespace();

function useQuestionInAddress(): Asked {
  const search = useSearch({ strict: false });
  const { path = '', operation = 'read', name = '', accessor = '', policies = '', entity = '' } = search;
  return { path, operation: operationOf(operation), name, accessor, policies, entity };
}

/**
 * Adds the user's name to the address of their own question, so that it stays about them when they send it to an
 * administrator. It waits for the verdict, since the shell replaces the address when the page opens.
 */
function useNameInAddress(inAddress: Asked, ownName: string, hasVerdict: boolean): void {
  const navigate = useNavigate();
  const { path, operation } = inAddress;
  const lacksName = hasVerdict && isHome() && ownName !== '' && isOwn(inAddress);
  useEffect(() => {
    if (lacksName) void navigate({ to: '/why', search: { path, operation, name: ownName }, replace: true });
  }, [lacksName, path, operation, ownName, navigate]);
}

/** Which rule decides a request, and what would grant it. Nothing is done at the path. */
export function Why(): ReactElement {
  const ownName = useSession(false).data?.client_name ?? '';
  const inAddress = useQuestionInAddress();
  const hasOwnName = isHome() && inAddress.name === ownName && !isLogged(inAddress);
  const asked = hasOwnName ? { ...inAddress, name: '' } : inAddress;
  const mayReview = useMayTry(OF, 'read', 'sudo');
  const isByName = asked.name !== '' && asked.accessor === '' && !isLogged(asked);
  const { data, error, isLoading } = useExplained(asked, !isByName || mayReview === true);
  useNameInAddress(inAddress, ownName, data !== undefined);
  const isBadInput = error instanceof ApiError && error.status === 400;
  return (
    <>
      <PageHead title="Explain access" action={<ReviewLink />} />
      <AskForm asked={asked} error={isBadInput ? error : undefined} />
      {isLoading && <Wait />}
      {isByName && mayReview === false && (
        <>
          <Needs what={`Explaining the access of ${asked.name}`} capability="read" needsSudo path={OF} />
          <OwnTokenLink asked={asked} />
        </>
      )}
      {error && !isBadInput && <Failure error={error} path="sys/internal/explain" operation="ask" />}
      {data && (
        <Verdict explained={data} search={searchOf(asked)}>
          <Whose asked={asked} explained={data} ownName={ownName} />
        </Verdict>
      )}
      {data && <CopyAs forms={copiesOfQuestion(asked)} />}
      {asked.path === '' && (
        <p className="read">
          Enter a secret or an API path to see which policy rule decides a request. The request is not executed.
        </p>
      )}
      <RecentRefusals />
    </>
  );
}
