/**
 * `node --test --test-global-setup` runs this file. It gives all test files one control plane that
 * needs no root.
 */

import { startControlPlane } from '../../../hack/local/control-plane.ts';
import { createWorkspace } from '../../../hack/local/workspace.ts';

const workspace = createWorkspace();

export async function globalSetup(): Promise<void> {
  try {
    await startControlPlane(workspace);
  } catch (error) {
    await workspace.close();
    throw error;
  }
}

export async function globalTeardown(): Promise<void> {
  await workspace.close();
}
