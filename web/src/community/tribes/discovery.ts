// Detects whether discovery is enabled. The server lists the `listed_page` consent purpose only when it
// is.

import { computed } from '@preact/signals';
import { purposes } from '../../automation/translate/state.ts';

export const discoveryEnabled = computed(() => !purposes.value.length || purposes.value.includes('listed_page'));
