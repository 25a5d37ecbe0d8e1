/** Says how to revert a change with the tool that made it, such as Helm or Argo CD. */

/** The last change of the sources or of the pod template, and the tool that made it. */
export type Change = {
  readonly namespace: string;
  readonly policy: string;
  /** The field manager that made the change. */
  readonly manager: string | undefined;
  readonly helmRelease: string | undefined;
  /** The namespace of that release. Default: the policy's. */
  readonly helmNamespace?: string | undefined;
  /** The revision of that release which the pods on stable run. */
  readonly servingRevision?: number | undefined;
  /** The workload, if its pod template has changed. */
  readonly workload: string | undefined;
  /** The sources differ from stable. */
  readonly hasEdit?: boolean;
};

/**
 * A GitOps tool applies the change again unless it is reverted in Git. `helm-controller` belongs to
 * Flux.
 */
const GITOPS_MANAGER = /^(argocd|kustomize-controller|helm-controller)/;

export function adviseRevert(change: Change, { isOnPage = false } = {}): string {
  const { namespace, policy, manager = '', helmRelease = 'RELEASE', workload } = change;
  if (GITOPS_MANAGER.test(manager))
    return `revert the commit that ${manager} applied: git revert COMMIT`;
  const rollback = `helm rollback ${helmRelease} -n ${change.helmNamespace ?? namespace}`;
  // By default, Helm goes back by one revision. After two bad upgrades in a row, that would restore
  // the first of them.
  if (manager === 'helm')
    return change.servingRevision === undefined
      ? `go back to the last good revision in \`helm history\`: ${rollback} REVISION`
      : `go back to Helm revision ${change.servingRevision}, the last stable one: ${rollback} ${change.servingRevision}`;
  const diff = `kubectl reload diff ${policy} -n ${namespace}`;
  if (workload !== undefined) {
    const undo = `kubectl rollout undo ${workload} -n ${namespace}`;
    // An undo restores no config, so the edit would get another canary.
    const edit = isOnPage ? 'the edit' : `the edit that \`${diff}\` shows`;
    return change.hasEdit
      ? `revert ${edit}, and then the template: ${undo}`
      : `roll it back: ${undo}`;
  }
  // A controller, such as External Secrets, would overwrite a revert by hand.
  const isByProgram = manager !== '' && !manager.startsWith('kubectl');
  if (isOnPage) return isByProgram ? `revert the value where ${manager} gets it` : 'revert it';
  if (isByProgram) return `revert the value where ${manager} gets it. To see the edit: ${diff}`;
  return `revert the edit that this command shows: ${diff}`;
}
