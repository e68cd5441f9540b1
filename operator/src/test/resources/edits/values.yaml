# The values that SpecEditsTest gives to the fields of the CRDs. A key is the end of a field's path,
# and the longest one counts. Enums and booleans get all their values without an entry.
#
#   valid     values that work
#   wrong     values that the API server admits, but that cannot work; or why there is none
#   invalid   values that the schema must reject
#   smallest  why a number, duration or size needs no lower bound in the schema, or which warning
#             takes its place
#   largest   the same for the upper bound
#   like      another key, whose entry counts
#   from      other fields of the enclosing object, before and during the edit
#   with      the same, only during the edit
#   when      the same, for one value
#   stays     what a value leaves behind when it is put back, and why
#   lags      what differs from an object that was created with the value, and why
#
# Whatever is named "missing" does not exist. FakeInfrastructure has the other rules.

StoreCluster: {spec: {}}
StoreOperation: {spec: {clusterRef: {name: demo}, type: MoveLeader}}
StoreBackup: {spec: {clusterRef: {name: demo}, destination: {s3: {bucket: safe}}}}
StoreBackupSchedule: {spec: {clusterRef: {name: demo}, destination: {s3: {bucket: safe}}, schedule: '0 * * * *'}}
StoreUser: {spec: {clusterRef: {name: demo}, permissions: [{prefix: /app/}]}}

# ---- in several kinds

labels: {valid: [{team: a}], wrong: [{forbidden: by-policy}]}
annotations: {valid: [{team: a}], wrong: [{forbidden: by-policy}]}
clusterRef.name: {valid: [demo], wrong: [missing]}
ttlSecondsAfterFinished: {valid: [0], wrong: only a finished object is deleted, largest: without it the object stays for ever}
storageClassName: {valid: [fast], wrong: [missing]}
resources.limits: {valid: [{memory: 2Gi}], wrong: [{memory: 1Mi}], largest: a limit reserves nothing}
resources.requests: {valid: [{cpu: '1'}], wrong: [{cpu: '1000'}], largest: the Pod is reported as Unschedulable}
resources.claims: {with: {claims: [{name: missing}]}}
resources.claims.name: {valid: [], wrong: [missing]}
resources.claims.request: {valid: [], wrong: [missing]}
podTemplate.spec:
  valid:
    - {nodeSelector: {pool: a}}
    - {resourceClaims: [{name: nic, resourceClaimName: nic}], containers: [{name: store, resources: {claims: [{name: nic, request: port}]}}]}
  wrong:
    - {nodeSelector: {pool: missing}}
    - {serviceAccountName: missing}
    - {volumes: [{name: more, secret: {secretName: missing}}]}
    - {containers: [{name: store, envFrom: [{secretRef: {name: missing}}]}]}
    - {containers: [{name: store, resources: {limits: {memory: 1Mi}, requests: {memory: 1Mi}}}]}
    - {hostname: other}
    - {tolerations: none}

# A Job that fills a member's volume goes to the members' nodes, and gets a member's room.
bootstrap.restore.job.resources.limits:
  valid: [{memory: 2Gi}, {memory: 1Mi}]
  wrong: a limit is raised to a member's request
  largest: a limit reserves nothing
StoreCluster.job.resources.limits: {like: bootstrap.restore.job.resources.limits}
recoverQuorum.job.resources.limits: {like: bootstrap.restore.job.resources.limits}
bootstrap.restore.job.podTemplate.spec:
  valid:
    - {nodeSelector: {pool: missing}}
    - {resourceClaims: [{name: nic, resourceClaimName: nic}], containers: [{name: store, resources: {claims: [{name: nic, request: port}]}}]}
    - {containers: [{name: store, resources: {limits: {memory: 1Mi}, requests: {memory: 1Mi}}}]}
  wrong:
    - {serviceAccountName: missing}
    - {volumes: [{name: more, secret: {secretName: missing}}]}
    - {containers: [{name: store, envFrom: [{secretRef: {name: missing}}]}]}
    - {hostname: other}
    - {tolerations: none}
StoreCluster.job.podTemplate.spec: {like: bootstrap.restore.job.podTemplate.spec}
recoverQuorum.job.podTemplate.spec: {like: bootstrap.restore.job.podTemplate.spec}
# The agents of an import keep these settings, but only its first Job is simulated here.
importFrom.job.resources.limits: {like: bootstrap.restore.job.resources.limits}
importFrom.job.podTemplate.spec: {like: bootstrap.restore.job.podTemplate.spec}
# Beside an old member it stays as small as it is.
StoreOperation.restore.job.podTemplate.spec:
  valid:
    - {nodeSelector: {pool: missing}}
    - {resourceClaims: [{name: nic, resourceClaimName: nic}], containers: [{name: store, resources: {claims: [{name: nic, request: port}]}}]}
  wrong:
    - {serviceAccountName: missing}
    - {volumes: [{name: more, secret: {secretName: missing}}]}
    - {containers: [{name: store, envFrom: [{secretRef: {name: missing}}]}]}
    - {containers: [{name: store, resources: {limits: {memory: 1Mi}, requests: {memory: 1Mi}}}]}
    - {hostname: other}
    - {tolerations: none}

job.activeDeadlineSeconds: {valid: [3600], wrong: [1]}
job.image: {valid: ['tools:1'], wrong: ['missing:1']}
job.workVolume: {with: {workVolume: {size: 8Gi}}}
job.workVolume.size: {valid: [16Gi], wrong: [1Mi]}

s3.bucket: {valid: [other], wrong: [missing]}
s3.caSecretRef.name: &name {valid: [given], wrong: [missing]}
s3.credentialsSecretRef.name: *name
s3.endpoint: {valid: ['https://s3.example.org'], wrong: ['https://missing.example.org']}
s3.kmsKeyID: *name
s3.prefix: *name
s3.region: *name
azure: {with: {s3: null, azure: {account: given, container: given}}}
azure.account: *name
azure.container: *name
azure.credentialsSecretRef.name: *name
azure.endpoint: {valid: ['https://blob.example.org'], wrong: ['https://missing.example.org']}
azure.prefix: *name
gcs: {with: {s3: null, gcs: {bucket: given}}}
gcs.bucket: *name
gcs.credentialsSecretRef.name: *name
gcs.endpoint: {valid: ['https://storage.example.org'], wrong: ['https://missing.example.org']}
gcs.prefix: *name
volume: {with: {s3: null, volume: {claimName: given}}}
volume.claimName: *name
volume.subPath: *name

restore.at.revision: {valid: [42], wrong: [9999], largest: the restore fails with OutOfRange}
restore.at.time: {valid: ['2026-01-01T00:00:00Z'], wrong: ['9999-01-01T00:00:00Z']}
restore.backupRef: {with: {destination: null}}
restore.backupRef.name: *name
restore.clusterID: {valid: [c1], wrong: ['9999']}
bumpRevision: {valid: [0, 1000], wrong: any revision works}

passwordSecretRef: {with: {passwordSecretRef: {name: given}}}
passwordSecretRef.name: &password {valid: [given], wrong: [missing], stays: {given: {accounts: without a reference the last password is kept}}}
passwordSecretRef.key: *password

# ---- StoreCluster

auth: {from: {auth: {}}}
auth.enabled: {lags: {'false': {pods: an edit of auth restarts no member}}}
auth.rootPasswordSecretRef: {with: {rootPasswordSecretRef: {name: given}}}
auth.rootPasswordSecretRef.name: *password
auth.rootPasswordSecretRef.key: *password
auth.tenants: {from: {tenants: [{namespace: a, prefix: /a/}, {namespace: b, prefix: /b/}]}}
auth.tenants.namespace: {valid: [c], wrong: [b]}
auth.tenants.prefix: {valid: [/c/], wrong: [/b/a/, /, /b/]}
auth.tenants.quotaBytes:
  valid: [1Gi, 1Ki]
  wrong: a quota that is used up is meant to reject writes
  invalid: [100, '100', 100m]
  smallest: with a unit any quota may be meant
  largest: the warning IgnoredField

bootstrap:
  valid: [{restore: {destination: {s3: {bucket: safe}}}}]
  wrong: [{restore: {backupRef: {name: missing}}}, {importFrom: {endpoints: ['http://missing:2379']}}]
bootstrap.importFrom: {from: {importFrom: {endpoints: ['http://etcd:2379']}}}
importFrom.endpoints: {valid: [['http://other:2379']], wrong: [['http://missing:2379']]}
importFrom.username: {with: {passwordSecretRef: {name: given}}, valid: [admin], wrong: [missing]}
importFrom.caSecretRef: &files {with: {caSecretRef: {name: given}, certSecretRef: {name: given}, keySecretRef: {name: given}}}
importFrom.caSecretRef.name: *name
importFrom.caSecretRef.key: *name
importFrom.certSecretRef: *files
importFrom.certSecretRef.name: *name
importFrom.certSecretRef.key: *name
importFrom.keySecretRef: *files
importFrom.keySecretRef.name: *name
importFrom.keySecretRef.key: *name
bootstrap.restore: {from: {restore: {destination: {s3: {bucket: safe}}}}}
restore.file: *name
StoreCluster.job: {from: {bootstrap: {restore: {destination: {s3: {bucket: safe}}}}}}

autoCompaction.mode: {when: {Revision: {revisions: 1000}}}
autoCompaction.retention: {valid: [1s, 99999h], wrong: any history may be meant, largest: LowSpace reports too much history}
autoCompaction.revisions: {with: {mode: Revision}, valid: [1], wrong: any history may be meant, largest: LowSpace reports too much history}
config.electionTimeout: {valid: [500ms, 50s], wrong: the API server compares it with heartbeatInterval, smallest: the warning ShortTimeout}
config.heartbeatInterval: {valid: [1ms], wrong: the API server compares it with electionTimeout, largest: a fifth of electionTimeout}
config.maxFeatureLevel: {valid: [1, 1000], wrong: it lowers no level}
config.maxRequestBytes: {valid: [10000000], wrong: [9999999999], invalid: [10], largest: the warning IgnoredField}
config.maxTxnOps: {valid: [1, 1000], wrong: any limit may be meant, largest: maxRequestBytes bounds a transaction}
config.quotaBackendBytes: {valid: [1Gi], wrong: [1Mi]}
dataLossAcknowledgedFor: {valid: [c1, '9999'], wrong: another ID acknowledges nothing}
engine: {when: {Etcd: {version: v3.6.5, image: {repository: etcd}}}}

failurePolicy.crashLoopRestarts: {valid: [1, 100], wrong: any limit may be meant}
failurePolicy.minTimeBetweenReplacements: &time
  valid: [0s, 99999h]
  wrong: any time may be meant
  smallest: 0s means not to wait
  largest: the status says when the wait ends
failurePolicy.replaceAfter: {valid: [1s, 99999h], wrong: any time may be meant, largest: the status says when the wait ends}
failurePolicy.replaceAfterDrain: *time

image.command: {valid: [[node]], wrong: [[missing]]}
image.digest:
  valid: ['sha256:1111111111111111111111111111111111111111111111111111111111111111']
  wrong: ['sha256:9999999999999999999999999999999999999999999999999999999999999999']
image.pullPolicy: {wrong: [Never]}
image.pullSecrets: {with: {pullSecrets: [{name: given}]}}
image.pullSecrets.name: *name
image.repository: *name
version: {valid: [0.1.1], wrong: [missing]}

maintenanceWindows: {with: {maintenanceWindows: [{start: '12:00', duration: 1h}]}}
maintenanceWindows.days: {valid: [[Mon]], wrong: any day may be meant}
maintenanceWindows.duration: {valid: [1m, 24h], wrong: any time may be meant}
maintenanceWindows.start: {valid: ['23:59'], wrong: any time may be meant}
timeZone: {valid: [Europe/Berlin], wrong: [Europe/missing]}

StoreCluster.paused: {lags: {'true': {all: a cluster that is created paused has no objects}}}
replicas: {lags: {'0': {all: a cluster that is created asleep has no volumes}}, valid: [0, 1, 2, 5], wrong: [9]}
suspendedMembers: {valid: [[demo-2]], wrong: [[missing]]}

service.ipFamilies: {valid: [[IPv4]], wrong: [[IPv6]]}
service.ipFamilyPolicy: {wrong: [RequireDualStack]}
service.loadBalancerSourceRanges: {with: {type: LoadBalancer}, valid: [[10.0.0.0/8]], wrong: [[10.0.0.0/99]]}
service.name: {valid: [etcd], wrong: [taken]}

storage.size:
  valid: [16Gi, 4Gi]
  wrong: [1Mi, 100Ti]
  stays: {100Ti: {claims: a claim keeps asking for an expansion that was never granted}}
storage.storageClassName:
  valid: [fast]
  wrong: [missing]
  stays: {fast: {claims: without a class in the spec any class will do}}

# A CA that was put back would stay trusted for the overlap.
tls.client: {from: {client: {source: Operator, caOverlap: 0s}, peer: {source: None}}, valid: [{source: None}]}
tls:
  from: {tls: {client: {source: None}}}
  valid:
    - {client: {source: Operator}}
    - {client: {source: Secret, secretRef: {name: given}, clientCASecretRef: {name: given}}}
  wrong: [{client: {source: Secret, secretRef: {name: missing}}}]
client.caOverlap: *time
client.clientCASecretRef: {with: {source: Secret, secretRef: {name: given}, clientCASecretRef: {name: given}}}
client.clientCASecretRef.name: {valid: [], wrong: [given]} # The peers have no TLS here.
client.newIssuer: {with: {source: Secret, secretRef: {name: given}}}
client.extraDNSNames: {valid: [[etcd.example.org]], wrong: a further name harms no client}
client.extraIPAddresses: {valid: [[10.0.0.1]], invalid: [[999.0.0.1]], wrong: a further address harms no client}
client.source: {when: &sources {Secret: {secretRef: {name: given}}, CertManager: {issuerRef: {name: given}}}}
peer.source: {when: *sources, wrong: [None]}
issuerRef: {with: {source: CertManager, issuerRef: {name: given}}}
issuerRef.group: *name
issuerRef.kind: *name
issuerRef.name: *name
secretRef: {with: {source: Secret}}
secretRef.name: *name

# ---- StoreOperation

StoreOperation.type:
  when:
    CutOver: &cutOver {type: CutOver, cutOver: {fence: Alarm}}
    RecoverQuorum: &recover {type: RecoverQuorum, recoverQuorum: {survivor: demo-1, confirmClusterID: c1, saveTo: {s3: {bucket: safe}}}}
    ReplaceMember: &replace {type: ReplaceMember, replaceMember: {member: demo-1}}
    Restore: &restore {type: Restore, restore: {confirmClusterID: c1, destination: {s3: {bucket: safe}}}}
    Rollout: &rollout {type: Rollout, rollout: {clusterGeneration: 1}}
cutOver: {from: *cutOver}
cutOver.accept: {valid: [[SplitBrain]], wrong: a person has accepted the risk}
cutOver.fence: {wrong: [None]}
cutOver.maxPause: {valid: [8s], wrong: [1ms], largest: it only limits a pause that ends by itself}
cutOver.serviceRef: &source {with: {serviceRef: {name: given}, statefulSetRef: {name: given}}}
cutOver.serviceRef.name: *name
cutOver.statefulSetRef: *source
cutOver.statefulSetRef.name: *name
moveLeader.to: &member {valid: [demo-1], wrong: [missing]}
recoverQuorum: {from: *recover}
recoverQuorum.savePolicy: {when: {Never: {saveTo: null}}}
recoverQuorum.survivor: *member
replaceMember: {from: *replace}
replaceMember.member: *member
rollout: {from: *rollout}
rollout.clusterGeneration: {valid: [1], wrong: [9999], largest: the operation fails unless the cluster has that generation}
confirmClusterID: {valid: [c1], wrong: ['9999']}
StoreOperation.restore: {from: *restore}
restore.claimName: {with: {destination: null}, valid: [given], wrong: [missing]}
restore.reimport: {when: {'true': {destination: null}}, wrong: [true]}

# ---- StoreBackupSchedule

schedule: {valid: ['*/30 * * * *'], wrong: ['99 * * * *', '0 0 31 2 *']}
deltas.interval: {valid: [1m, 24h], wrong: any time may be meant}
deltas.maxHeldHistory: {valid: [1Mi, 2Gi], wrong: a full backup takes the place of a delta that lacks history}
retention.keepLast: &count {valid: [1, 10000], wrong: any number may be meant}
retention.maxAge: {valid: [1m, 720h], wrong: any time may be meant, largest: DestinationFull reports too many backups}
supersede: {with: {supersede: {timelines: [a1-1/3/4], by: b2-1}}}
supersede.timelines: {valid: [[c3-1/3/4]], invalid: [[c3-1]], wrong: an unknown timeline gives nothing up}
supersede.by: {valid: [c3-1], invalid: [missing], wrong: with another timeline the field has no effect}
keep.hourly: *count
keep.daily: *count
keep.weekly: *count
keep.monthly: *count

# ---- StoreUser

clusterRef.namespace: {valid: [default], wrong: [missing]}
credentials.overlap: *time
credentials.type: {wrong: [Certificate]}
credentials.rotation: {valid: [1], wrong: any number may be meant}
permissions.prefix: {valid: [/other/, ''], wrong: any prefix may be meant}
permissions.key: {with: {prefix: null}, valid: [/app/a], wrong: any key may be meant}
permissions.rangeEnd: {with: {prefix: null, key: /app/b}, valid: [/app/c], wrong: [/app/a]}
root: {when: {'true': {permissions: null}}}
secretName: {valid: [other], wrong: [taken]}
username: {valid: [other], wrong: [root]}
