// Whether this server has discovery. It asks for the consents of discovery only if it has.

import { computed } from '@preact/signals';
import { purposes } from '../translate/state.ts';

export const discoveryEnabled = computed(() => !purposes.value.length || purposes.value.includes('listed_page'));
