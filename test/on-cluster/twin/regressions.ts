/**
 * The shortest story that reproduces each fault found so far. Each comment states the correct
 * outcome. README.md explains the syntax. For example, `replicas=2 quota=2 : edit 10 revert` starts
 * two replicas under a quota of two pods, edits the config, waits 10 s, and reverts the edit.
 */

export type Regression = {
  readonly story: string;
  /** For a race. The regression breaks every rule that one of its copies breaks. */
  readonly copies?: number;
};

export const REGRESSIONS: Readonly<Record<string, Regression>> = {
  // A hold ends ten minutes after the last successful reconcile. These long stories begin first.
  'lease-of-deployment': { story: 'bake=30 : release+image 8 refuse=status lease' },
  'lease-of-stateful-set': {
    story: 'kind=StatefulSet bake=30 asks=1 : release+image 8 refuse=all lease',
  },

  // A revoked login stays revoked, although its user keeps calling and is denied.
  'revoked-login': { story: 'replicas=2 login=1 bake=40 : 15 revoke rest rest' },
  // A bare edit replaces no pod of a StatefulSet that has not asked for restarts.
  'data-in-pods': { story: 'kind=StatefulSet : write edit 25' },
  // The old image never starts after a green pipeline, also if the new pods crash in the last bake.
  'old-image': { story: 'lastBake=30 : release+image migrate 3 crash 50 release+image' },
  // A red pipeline stays red when it runs again.
  'second-run': {
    story:
      'replicas=2 bad=crash : bad-edit restart rollout-status rest apply restart rollout-status revert',
  },

  // With Auto, an app that watches its file reloads, and at most one of its pods is replaced.
  'auto-reloads': { story: 'auto=1 watches=1 : edit reload-wait' },
  // An app that reads its file only at its start is replaced, also for the next edit.
  'auto-restarts': { story: 'replicas=2 auto=1 pods=real : edit reload-wait edit reload-wait' },

  // A Deployment that was scaled during a rollout still rolls out its next template.
  'scale-in-rollout': {
    story: 'replicas=2 strategy=surge0 policy=restart minReady=20 : image 14 scale=1 25 image',
    copies: 10,
  },
  // The canary of a superseded edit is gone before that of the release serves.
  'two-canaries': { story: 'replicas=2 minReady=10 : bad-edit 6 bad-release rest revert' },
  // An edit rolls out under a full quota, as a release does.
  'full-quota': { story: 'replicas=2 strategy=both1 quota=2 : edit' },
  'full-quota-of-four': { story: 'replicas=4 quota=4 : edit' },
  // If no pod may stop either, the edit waits, and the Deployment has all its pods again.
  'edit-without-room': { story: 'replicas=2 quota=2 : edit' },
  'only-pod-without-room': { story: 'replicas=1 strategy=both1 quota=1 : edit', copies: 3 },
  // A canary takes the place of a deleted pod, and is refused. It may not stop, so it is named.
  'refused-in-full-quota': {
    story: 'replicas=2 strategy=surgeAll quota=2 : bad-release 1 delete=oldest rest 90 revert',
    copies: 2,
  },
  // A revert leaves no detached pod, also if the quota has refused its successor.
  'revert-in-full-quota': { story: 'replicas=2 quota=2 : edit 10 revert' },
  'release-in-full-quota': { story: 'replicas=1 quota=1 : edit 10 release+image' },
  // The successor of a detached pod makes room for the controller's own rolling update.
  'release-while-leaving': {
    story:
      'replicas=1 minReady=3 pdb=max1 quota=2 bad=crash bake=15 : bad-release+image 12 release+image 12 unlabel 3 rename+image 2 label apply',
  },
  // The newest template gets the only pod that the quota allows. The twin needs some luck for
  // that, so there are copies.
  'two-restarts-in-quota': {
    story: 'replicas=1 slow=10 quota=1 : delete=newest 2 restart 0.5 restart',
    copies: 8,
  },
  // A crashing pod gets the fix at once.
  'fix-for-crash': {
    story: 'kind=StatefulSet replicas=1 policy=restart reads=env : picky-image 25 edit',
  },
  'fix-for-crash-recreate': {
    story: 'replicas=1 strategy=Recreate policy=restart reads=env : picky-image 25 edit',
  },
  // If all pods crash, they get the fix as soon as the twin's pods do.
  'fix-for-all-pods': {
    story:
      'replicas=4 strategy=surgeAll minReady=3 bad=crash bake=30 : scale=0 3 bad-edit 8 scale=4 3 edit',
  },
  // A StatefulSet creates no more pods while web-0 crashes. They must not take the slot of the fix.
  'fix-for-blocked-statefulset': {
    story:
      'kind=StatefulSet reads=env bad=crash asks=1 : bad-edit 3 recreate rest bad-edit 3 revert',
  },
  // A template that has never served is not started again for the waves of a revert.
  'revert-of-first-fix': {
    story:
      'replicas=2 strategy=surge0 policy=restart pdb=max1 reads=env prune=0 bad=crash : rename+image 3 bad-edit rest pause 2 replace bad-image 8 undo 2 edit 2 resume 8 revert',
  },
  // A new workload of an old name starts on the present config.
  'replaced-workload': { story: 'replicas=1 : release+picky-image+replace' },
  'replaced-bad-workload': { story: 'replicas=1 bad=crash first=bad : 15 edit+replace' },
  'recreated-after-undo': { story: 'replicas=1 : release+image rest undo rest recreate' },
  'replaced-under-policy': { story: 'replicas=2 policy=restart bake=30 : edit 6 replace' },
  'replaced-stateful-set': { story: 'kind=StatefulSet replicas=2 asks=1 : edit+replace' },
  'replaced-with-sidecar': {
    story: 'replicas=1 policy=sidecar : release+image rest undo rest replace',
  },
  // A workload that adopts the pods of a deleted one keeps their stable.
  'orphaned-workload': { story: 'replicas=3 : bad-edit+orphan 20 revert' },
  'orphaned-under-policy': { story: 'kind=StatefulSet policy=restart : bad-edit+orphan 20 revert' },
  // Only the new template starts.
  'release-at-zero': { story: 'replicas=2 : scale=0 4 release+image 4 scale=2' },
  'zero-in-release': { story: 'bake=30 : release+image 8 scale=0 4 scale=3' },
  // The workload stays protected: its pin is not blamed for a bad image.
  'pin-blamed': { story: 'kind=StatefulSet replicas=1 policy=restart : bad-image 85 revert' },
  // The pod that crashes gets the revert first.
  'revert-for-crash': {
    story:
      'kind=StatefulSet replicas=2 strategy=Parallel bad=crash asks=1 : unlabel 25 bad-release 3 label 3 revert',
  },
  // A detached pod goes with the others, whatever the budget says.
  'detached-at-zero': { story: 'replicas=1 pdb=min1 bad=crash : bad-edit 10 scale=0 25 revert' },
  // A rollback ignores the budget that its release ignored.
  'rollback-and-budget': {
    story: 'kind=StatefulSet replicas=1 policy=restart pdb=min1 : bad-release 95 revert',
  },
  // The new image never gets the old config, also if the old ReplicaSet is gone.
  'half-rollback': {
    story:
      'replicas=1 strategy=surge0 policy=restart history=0 bake=10 : bad-release+picky-image 60 revert',
  },
  // A release that has lost its old ReplicaSet is stable when the next one comes.
  'next-release-without-history': {
    story: 'replicas=1 history=0 bake=30 : release+picky-image 12 bad-release+image 40 revert',
  },
  // A source keeps its stable content while it is renamed.
  'rename-for-only-pod': {
    story:
      'replicas=1 strategy=surge0 reads=env prune=0 bad=crash bake=15 : rename 3 bad-rename 5 scale=4 20 revert',
    copies: 3,
  },
  // Pods that are added during a bad release get its config, as in the twin. The status is true.
  'scale-in-bad-release': {
    story:
      'kind=StatefulSet replicas=2 strategy=Parallel bad=crash asks=1 : bad-release+image 5 scale=4 15 revert',
  },
  // The revert of a bad release does not bring back an edit that Git has reverted before.
  'revert-in-revert': {
    story:
      'kind=DaemonSet replicas=4 strategy=surge1 history=1 reads=env prune=0 asks=1 : edit rest revert 8 delete=oldest bad-release 2 revert',
  },
  // An edit still rolls out if an image that came during its rollout is reverted.
  'revert-of-image-alone': { story: 'bake=30 : edit 6 bad-image 6 revert' },
  'revert-of-failed-image': { story: 'bake=30 : edit 6 bad-image rest revert' },
  'revert-of-passed-image': { story: 'bake=15 : edit 6 image rest revert' },
  // An edit still rolls out when Kubernetes has deleted the stable ReplicaSet.
  'edit-after-lost-history': {
    story: 'replicas=1 strategy=both1 history=1 quota=1 bake=15 : rename+image 3 restart 7 edit',
  },
  // The only pod of a DaemonSet starts on the candidate, before the status says that one is wanted.
  'first-node-in-release': {
    story: 'kind=DaemonSet replicas=2 reads=env bake=30 : release 8 scale=0 5 scale=1',
  },
  // We delete no serving pod for the release of a DaemonSet that surges.
  'surging-daemon-set': {
    story:
      'kind=DaemonSet replicas=4 strategy=surge1 history=0 pdb=min1 reads=env bad=crash asks=1 : image revert 1 rename+image 5 edit 12 bad-edit bad-release 8 unlabel 3 label 3 revert',
  },
  // A cap that a ReplicaSet outgrew without the webhook takes no pods away afterwards.
  'outgrown-cap': {
    story: 'replicas=4 strategy=surge0 history=0 : webhook=0 3 rename 30 webhook=2 2 rename+image',
  },
  // The release of an only pod that missed its pin comes to an end.
  'only-pod-misses-its-pin': {
    story: 'kind=StatefulSet replicas=1 reads=env : webhook=0 3 release 30 webhook=2',
  },

  // Detached pods do not pile up while we cannot delete them.
  'deletes-refused': { story: 'replicas=12 strategy=surge1 : refuse=deletes 1 edit 40' },
  // While reconciles fail, a hold blocks neither the next template nor a scale-down.
  'template-without-status': {
    story: 'kind=StatefulSet bake=30 asks=1 : release+image 8 refuse=status 3 picky-image',
  },
  'zero-without-status': {
    story: 'kind=StatefulSet bake=30 asks=1 : release+image 8 refuse=status 1 edit 6 scale=0 25',
  },
  'release-without-status': { story: 'replicas=2 : refuse=status 1 release+picky-image' },
  // The first pods of a workload do not wait for a policy that cannot reconcile.
  'replaced-without-status': { story: ': refuse=status 1 replace 20 allow' },
  // A detached pod goes with the others, also while reconciles fail.
  'detached-without-status': {
    story: 'replicas=2 bad=crash : bad-edit 6 refuse=status 1 edit 6 scale=0 25',
  },
  // Bad config stays on one pod while a write is refused, and the fix arrives afterwards.
  'status-refused': { story: ': refuse=status 1 bad-edit 20 allow 8 edit' },
  'copies-refused': { story: ': refuse=copies 1 bad-edit 15 allow 8 edit' },
  'patches-refused': { story: ': refuse=patches 1 bad-edit 15 allow 8 edit' },
  'evictions-refused': {
    story: 'kind=StatefulSet asks=1 : refuse=evictions 1 bad-edit 15 allow 8 edit',
  },
  'sets-refused': { story: ': bad-release+image 4 refuse=sets 15 allow 8 release' },
  'all-refused': { story: 'kind=DaemonSet : bad-release 4 refuse=all 15 allow 8 release' },

  // A bad edit reaches one pod of two workloads, and good changes reach both.
  'two-policies': { story: 'workloads=2 replicas=2 : bad-edit 20 edit rest release+image' },
  'two-under-one-policy': {
    story: 'workloads=2 replicas=2 policy=restart : bad-edit 20 edit rest release+image',
  },
  // A renamed ConfigMap has waves, too.
  'rename-of-two-policies': {
    story: 'workloads=2 apart=4 replicas=2 prune=0 : bad-rename 15 revert',
  },
  'rename-under-one-policy': {
    story: 'workloads=2 apart=12 replicas=2 policy=restart prune=0 : bad-rename 15 revert',
  },
  // The first workload's new image gets the renamed config, and never that of the other workload.
  'image-with-rename-under-one-policy': {
    story: 'workloads=2 apart=12 replicas=2 policy=restart prune=0 : rename+picky-image',
  },
  // A pod that reads no source of its policy is down, so its StatefulSet loses no second pod.
  'unaffected-pod-is-down': {
    story:
      'kind=StatefulSet workloads=2 policy=restart minReady=3 reads=env bad=crash : bad-rename 3 undo rest revert',
  },
  // A source that the undo of one workload has split is one source again after the revert.
  'revert-of-split-rename': {
    story:
      'kind=StatefulSet workloads=2 policy=restart reads=env bad=crash : bad-rename 3 undo rest revert rest edit',
  },
  // A bad release reaches one pod of each workload, also if only one of them is then undone.
  'release-of-two-policies': {
    story: 'workloads=2 replicas=2 : bad-release+image 20 undo 8 revert',
  },
  'release-under-one-policy': {
    story: 'workloads=2 replicas=2 policy=restart : bad-release+image 20 undo 8 revert',
  },

  // `kubectl rollout undo` brings back no config, and is not held.
  'undo-keeps-config': { story: 'replicas=2 : release+image rest undo 15 apply' },
  'undo-in-release': { story: 'bake=30 : release+image 8 undo 28 revert' },
  // An edit waits until the Deployment is resumed.
  'edit-in-pause': { story: 'replicas=2 : pause 1 edit 15 resume' },
  // A refused change that is applied again gets a new canary.
  'edit-again': { story: 'replicas=2 : bad-edit rest revert rest again 25 revert' },
  'release-again': { story: 'replicas=2 : bad-release+image rest revert rest again 25 revert' },
  // Without `rollingUpdate`, a StatefulSet creates its low ordinals from the old template.
  'strategy-with-type-only': {
    story:
      'kind=StatefulSet strategy=typeOnly replicas=4 asks=1 : release+picky-image rest bad-release 20 revert',
  },
  // A workload is protected again once it has recovered.
  'edit-after-bad-start': { story: 'first=bad : 8 edit rest bad-edit 15 revert' },
  'edit-after-new-label': { story: ': unlabel 15 label rest bad-edit 15 revert' },

  // One replica does not run twice through a bake.
  'one-replica-release': { story: 'replicas=1 bake=30 : release+image' },
  'one-replica-edit': { story: 'replicas=1 bake=30 : edit' },
  // The label alone stops no pod that cannot be replaced without harm.
  'live-on-delete': { story: 'kind=StatefulSet strategy=OnDelete : edit 20 delete=oldest' },
  'live-only-pod': { story: 'kind=StatefulSet replicas=1 : edit 20 release+image' },
  'live-recreate': { story: 'replicas=1 strategy=Recreate : edit 20 release+image' },
  'live-claim': { story: 'replicas=1 claim=1 : edit 20 release+image' },

  // An ordinary day passes, for the shapes that few seeds draw.
  'day-of-daemon-set': {
    story: 'kind=DaemonSet : bad-edit rest edit rest scale=4 5 release+image',
  },
  // A superseded set and the stable set never lose their pods at the same time.
  'three-releases': { story: 'replicas=1 minReady=3 bake=15 : rename+image 5 release+image' },
  // We evict no pod while the controller is beginning its own rolling update.
  'restart-while-leaving': {
    story:
      'kind=DaemonSet replicas=4 slow=8 reads=env : edit unlabel stall=eviction restart 20 label rest apply',
    copies: 2,
  },
  // The same, but our delete is already on its way. That costs one more pod, as promise I15 says,
  // and never two. In one of four copies, the controller picks the same pod.
  'restart-during-delete': {
    story:
      'kind=DaemonSet replicas=4 slow=8 reads=env : unlabel stall=delete restart 20 label rest apply',
    copies: 5,
  },
  // The fix reaches the failed canary of a StatefulSet that waits to grow.
  'fix-while-growing': {
    story:
      'kind=StatefulSet replicas=2 bad=crash asks=1 : bad-rename+image 12 edit scale=3 8 image',
  },
  // The controller chooses its pod while our delete of another one is on its way.
  'image-during-delete': {
    story: 'kind=StatefulSet replicas=2 slow=8 asks=1 : release 5 stall=delete 3 image',
    copies: 2,
  },
  // The same for a DaemonSet. In half of the copies, the controller picks the same pod.
  'daemon-image-during-delete': {
    story: 'kind=DaemonSet replicas=2 slow=8 : release 5 stall=delete 3 image',
    copies: 4,
  },
  // A Parallel StatefulSet would delete web-2 while the web-1 of our rollback is starting.
  'revert-during-rollback': {
    story:
      'kind=StatefulSet replicas=2 strategy=Parallel slow=8 asks=1 : bad-release+image 5 scale=3 stall=delete 12 stall=delete 10 revert',
    copies: 2,
  },
  'day-with-sidecar': {
    story: 'replicas=2 policy=sidecar : bad-edit rest edit rest release+image',
  },
  // The sidecar would be killed at each start, and the app would wait for it.
  'sidecar-cannot-start': {
    story: 'replicas=2 policy=sidecar memory=24 : scale=3 10 release+image',
  },
  'day-with-autoscaler': {
    story: 'replicas=2 hpa=1 : bad-edit scale=4 rest release+image scale=2',
  },

  // A Deployment whose only pod is a canary can be scaled up without a leader.
  'scale-up-without-leader': {
    story: 'replicas=1 bake=30 : meet release+image 8 operator=0 3 scale=4 50 operator=2',
  },

  // A new image gets the config that came with it, also while a part is away.
  'operator-away': {
    story:
      'replicas=1 strategy=Recreate policy=restart : operator=0 3 release+picky-image 35 operator=2',
  },
  'webhook-away': {
    story:
      'replicas=1 strategy=Recreate policy=restart : webhook=0 3 release+picky-image 35 webhook=2',
  },
  // The same holds for an image that was still waiting for its rollout when the operator went.
  'operator-away-before-release': {
    story:
      'kind=StatefulSet asks=1 : edit 2 edit 1 release+picky-image operator=0 3 delete=newest 30 operator=2',
  },
  // A revert replaces the pods that started on refused config.
  'webhook-away-refused': {
    story:
      'replicas=2 : bad-release+image rest webhook=0 3 scale=0 3 scale=2 32 webhook=2 10 revert',
  },
  // The last good pod stays if the webhook dies in a bake, also when the next edit comes.
  'webhook-dies-in-a-bake': {
    story: 'replicas=2 bake=30 : bad-edit 5 webhook=0 40 bad-edit 20 webhook=2 10 revert',
    copies: 4,
  },
  // A DaemonSet with a refused template leaves a node whose labels changed, also without a leader.
  'daemon-set-without-leader': {
    story:
      'kind=DaemonSet replicas=4 : bad-release+image rest operator=0 3 scale=1 30 operator=2 revert',
  },
  // An only pod that reads its ConfigMap directly starts as soon as its twin, so it misses the same
  // edits. The refusal would stretch any hold. From seed 110364.
  'bad-edit-after-template': {
    story:
      'replicas=4 strategy=surge0 history=0 pdb=min1 : scale=1 8 pause 3 revert image 8 refuse=sets 2 resume 5 bad-edit allow 25 edit',
  },
  // Templates arrive faster than pods start. The pods that the twin keeps become Ready here, too.
  'releases-while-starting': {
    story: 'replicas=4 strategy=both1 slow=40 : scale=0 3 scale=4 2 restart 25 image',
  },
  // The first pod of a replaced StatefulSet can wait seconds for its policy. From seed 597058.
  'release-after-replace': {
    story:
      'kind=StatefulSet replicas=1 strategy=OnDelete reads=env : release+image rest undo 2 replace bad-release scale=4 8 bad-release+image 8 revert',
  },
  // A scale-up comes at the moment when a release's canary is replaced. From seed 820796.
  'scale-up-beside-canary': {
    story:
      'kind=StatefulSet policy=restart reads=env bad=crash : restart 5 bad-edit 2 scale=4 rest edit',
    copies: 4,
  },
  // The twin's pods read an edit because the story removed them. Ours have no room to try it.
  'edit-after-lost-pods': {
    story: 'replicas=4 strategy=surgeAll quota=4 reads=env : image rest delete-old-sets edit',
  },
  // An uninstall leaves no hold and no detached pod.
  'uninstall-in-release': { story: 'bake=30 : release+image 6 uninstall' },
  'uninstall-in-edit': { story: 'replicas=2 minReady=15 : edit 5 uninstall 3 image' },
};
