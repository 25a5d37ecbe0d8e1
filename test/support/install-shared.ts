/** Installs the operator that stories share. It has the chart's own Lease: a leader on a busy machine can lose a shorter one. */

import { applyOperator, USUAL_LEASE } from './operator.ts';

await applyOperator(USUAL_LEASE);
