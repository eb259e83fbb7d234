// The components that other features add to "Help and support".

import type { ComponentType } from 'preact';
import { DataAccessRow } from '../audit/mine.tsx';
import { DataRequestRow, DecisionResult } from '../rights/requester.tsx';
import { SecurityNoticesRow } from '../service/notices.tsx';
import type { CasePanelProps } from '../cases/types.ts';

/** helpRows follow "Contact support". Each renders a HelpRow. */
export const helpRows: ComponentType[] = [SecurityNoticesRow, DataRequestRow, DataAccessRow];

/** ownCasePanels follow the messages of the user's own case. A panel returns null if it does not apply. */
export const ownCasePanels: ComponentType<CasePanelProps>[] = [DecisionResult];
