// The "Account" settings page: data export and account deletion.

import { DataExport } from './data-export.tsx';
import { InactivitySetting } from './inactivity.tsx';

export const AccountSettings = () => (
  <>
    <DataExport />
    <InactivitySetting />
  </>
);
