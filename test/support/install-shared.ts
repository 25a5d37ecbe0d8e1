/**
 * Installs the operator that the cluster tests share. It uses the chart's default Lease settings,
 * because a leader on a busy machine can lose a shorter Lease.
 */

import { applyOperator, USUAL_LEASE } from './operator.ts';

await applyOperator(USUAL_LEASE);
