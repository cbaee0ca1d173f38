- apiVersion: apps/v1
  kind: Deployment
  spec:
    replicas: 1
    minReadySeconds: 5
    progressDeadlineSeconds: 6
    revisionHistoryLimit: 1
    strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}}
    selector: &selector {matchLabels: {app: a}}
    template: &template {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: a}]}}
- apiVersion: apps/v1
  kind: StatefulSet
  spec:
    serviceName: s
    podManagementPolicy: Parallel
    revisionHistoryLimit: 1
    ordinals: {start: 1}
    updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
    volumeClaimTemplates: [{metadata: {name: v}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
    selector: *selector
    template: *template
- apiVersion: apps/v1
  kind: DaemonSet
  spec: {updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}, selector: *selector, template: *template}
- {apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: {a: b}}
- apiVersion: batch/v1
  kind: Job
  spec:
    completionMode: Indexed
    completions: 3
    parallelism: 2
    backoffLimitPerIndex: 1
    maxFailedIndexes: 3
    ttlSecondsAfterFinished: 1
    podReplacementPolicy: Failed
    managedBy: a.io/b
    successPolicy: {rules: [{succeededIndexes: 0-1, succeededCount: 2}]}
    podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {containerName: a, operator: In, values: [1]}}]}
    template: &once {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
- apiVersion: batch/v1
  kind: CronJob
  spec: {schedule: "* * * * *", timeZone: UTC, concurrencyPolicy: Forbid, startingDeadlineSeconds: 1, jobTemplate: {spec: {template: *once}}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {minAvailable: 10%, selector: *selector, unhealthyPodEvictionPolicy: AlwaysAllow}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}
    minReplicas: 2
    maxReplicas: 2
    metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}
    - {type: External, external: {metric: {name: m}, target: {type: Value, value: "1"}}}
    behavior: {scaleUp: {stabilizationWindowSeconds: 3600, selectPolicy: Min, policies: [{type: Pods, value: 1, periodSeconds: 1800}]}}
- apiVersion: apps/v1
  kind: ReplicaSet
  spec: {replicas: 1, selector: {matchExpressions: [{key: app, operator: In, values: [a]}]}, template: *template}
  status: {replicas: 2, fullyLabeledReplicas: 2, readyReplicas: 2, availableReplicas: 2, terminatingReplicas: 1, observedGeneration: 1}
- apiVersion: v1
  kind: ReplicationController
  spec: {replicas: 1, selector: {app: a}, template: *template}
  status: {replicas: 2, fullyLabeledReplicas: 2, readyReplicas: 2, availableReplicas: 2, observedGeneration: 1}
- apiVersion: apps/v1
  kind: Deployment
  only: status|trategy
  spec: {strategy: {type: Recreate}, selector: *selector, template: *template}
  status: {replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2, unavailableReplicas: 1, collisionCount: 1, observedGeneration: 1}
- apiVersion: apps/v1
  kind: StatefulSet
  only: status|trategy
  spec: {updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%}}, selector: *selector, template: *template}
  status: {replicas: 2, updatedReplicas: 2, currentReplicas: 2, readyReplicas: 2, availableReplicas: 2, collisionCount: 1, observedGeneration: 1}
- apiVersion: apps/v1
  kind: DaemonSet
  only: status|trategy
  spec: {updateStrategy: {type: OnDelete}, selector: *selector, template: *template}
  status: {currentNumberScheduled: 1, numberMisscheduled: 1, desiredNumberScheduled: 1, numberReady: 1, collisionCount: 1}
- apiVersion: batch/v1
  kind: Job
  only: ^(?!spec.template.spec.containers)
  spec:
    suspend: true
    manualSelector: true
    selector: *selector
    podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]}
    template: {metadata: {labels: {app: a}}, spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
- apiVersion: batch/v1
  kind: Job
  only: status
  spec: {completionMode: Indexed, completions: 3, template: *once}
  status: {active: 1, ready: 1, succeeded: 1, failed: 1, completedIndexes: "0", startTime: "2021-01-01T00:00:00Z", uncountedTerminatedPods: {succeeded: [a], failed: [other]}}
- apiVersion: batch/v1
  kind: CronJob
  only: ^spec.jobTemplate.(metadata|spec.\w+$)|status
  spec: {schedule: "@daily", jobTemplate: {metadata: {labels: {app: a}}, spec: {template: *once}}}
  status: {active: [{name: j}]}
  creates: [spec: {schedule: TZ=UTC * * * * *}, spec: {schedule: 60 * * * *}, spec: {schedule: "@every 1h"}, spec: {schedule: "*/0 * * * *"}, spec: {schedule: "0 0 ? JAN mon-fri"}, spec: {timeZone: Local}]
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  spec: {maxUnavailable: 1}
  status:
    disruptionsAllowed: 1
    currentHealthy: 1
    desiredHealthy: 1
    expectedPods: 1
    conditions: [{type: A, status: "True", reason: R, message: m, observedGeneration: 1, lastTransitionTime: "2021-01-01T00:00:00Z"}]
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}
    maxReplicas: 2
    metrics:
    - {type: Pods, pods: {metric: {name: m, selector: *selector}, target: {type: AverageValue, averageValue: "1"}}}
    - {type: Object, object: {describedObject: {apiVersion: v1, kind: Service, name: s}, metric: {name: m}, target: {type: Value, value: "1"}}}
    - {type: ContainerResource, containerResource: {name: cpu, container: c, target: {type: AverageValue, averageValue: "1"}}}
    behavior: {scaleDown: {tolerance: 100m, policies: [{type: Percent, value: 1, periodSeconds: 1}]}}
  status: {currentReplicas: 1, desiredReplicas: 1}
- apiVersion: autoscaling/v1
  kind: HorizontalPodAutoscaler
  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}, minReplicas: 1, maxReplicas: 2, targetCPUUtilizationPercentage: 50}
