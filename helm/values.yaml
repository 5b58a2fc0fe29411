# The paths are those of Vault's chart: a values file for that works here. What is only here is marked "Coffer".
# Values that are maps or lists of Kubernetes may also be texts: templates of YAML.

nameOverride: vault # in labels and names of objects

global:
  enabled: true # what parts with enabled "-" follow
  namespace: '' # another one than the release's
  # Coffer: its image, for all parts. A part has another one where it names a `repository`; its `tag` alone does nothing. Images of
  # Vault (hashicorp/vault, hashicorp/vault-k8s …) stand for this one, at any tag and in any registry.
  image:
    repository: coffer
    tag: 0.3.0
  imagePullSecrets: [] # names, or `name: …`
  tlsDisable: true
  externalVaultAddr: '' # of a server elsewhere: then there is none here
  openshift: false
  psp: # PodSecurityPolicies left Kubernetes with 1.25: nothing is made
    enable: false
    annotations: ''
  serverTelemetry:
    prometheusOperator: false # makes the ServiceMonitor, and rules if there are any

server:
  enabled: '-'
  image:
    repository: ''
    tag: ''
    pullPolicy: IfNotPresent

  # Coffer: nodes that initialise and unseal themselves. It takes effect by the lines `vault.setUp` in the configuration
  # below; with another seal there, take them out.
  setUp:
    enabled: true
    existingSecret: '' # with seal-key (32 bytes in base64) and admin-password; left out, one is made and stays for ever
    config: '' # more `initialize` blocks: docs/initialize.md

  # Coffer: with tlsDisable false, the Secret with tls.crt, tls.key and ca.crt for the configuration below.
  tls:
    secretName: ''

  # What runs. `HOST_IP`, `POD_IP` and `HOSTNAME` become those of the pod.
  standalone:
    enabled: '-'
    config: |-
      ui = true
      {{ include "vault.listener" . }}
      storage "raft" {
        path    = "{{ .Values.server.dataStorage.mountPath }}"
        node_id = "HOSTNAME"
      }
      {{ include "vault.setUp" . }}

  ha:
    enabled: false
    replicas: 3
    apiAddr: null
    clusterAddr: null
    raft: # nodes keep the data themselves
      enabled: false
      setNodeId: false
      redundancyZones: # Kubernetes 1.35; wants autopilot_redundancy_zone = "VAULT_REDUNDANCY_ZONE" in the configuration
        enabled: false
      config: |
        ui = true
        {{ include "vault.listener" . }}
        storage "raft" {
          path    = "{{ .Values.server.dataStorage.mountPath }}"
          node_id = "HOSTNAME"
          {{- include "vault.retryJoin" . | nindent 2 }}
        }
        service_registration "kubernetes" {
          replaces_pods = true # after an upgrade, the active node's last
        }
        {{ include "vault.setUp" . }}
    # Without `raft`: nodes keep the data in Secrets of the namespace, encrypted. For small data.
    config: |
      ui = true
      {{ include "vault.listener" . }}
      storage "kubernetes" {
        path = "{{ include "vault.fullname" . }}"
      }
      service_registration "kubernetes" {
        replaces_pods = true
      }
      {{ include "vault.setUp" . }}
    disruptionBudget:
      enabled: true
      maxUnavailable: null # as many as leave a majority

  dev: # keeps nothing
    enabled: false
    devRootToken: root

  dataStorage:
    enabled: true
    size: 10Gi
    mountPath: /vault/data
    storageClass: null
    accessMode: ReadWriteOnce
    annotations: {}
    labels: {}
  auditStorage:
    enabled: false
    size: 10Gi
    mountPath: /vault/audit
    storageClass: null
    accessMode: ReadWriteOnce
    annotations: {}
    labels: {}
  persistentVolumeClaimRetentionPolicy: {}

  # Ready is a node that serves requests, itself or through the active one. Dead is one that does not answer at all.
  readinessProbe:
    enabled: true
    path: /v1/sys/health?standbyok=true&perfstandbyok=true
    port: 8200
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3
  livenessProbe:
    enabled: false
    execCommand: []
    path: /v1/sys/health?standbyok=true&perfstandbyok=true&sealedcode=204&uninitcode=204&haunhealthycode=204
    port: 8200
    failureThreshold: 2
    initialDelaySeconds: 60
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3

  updateStrategyType: OnDelete # the nodes replace their pods (replaces_pods above), or you do; or RollingUpdate
  terminationGracePeriodSeconds: 30
  preStopSleepSeconds: 5
  preStop: [] # a command in the place of that pause
  postStart: []

  service:
    enabled: true
    type: null
    clusterIP: null
    port: 8200
    targetPort: 8200
    nodePort: null
    activeNodePort: null
    standbyNodePort: null
    publishNotReadyAddresses: false # true: clients also get to nodes that start, end or are sealed
    externalTrafficPolicy: Cluster
    ipFamilyPolicy: ''
    ipFamilies: []
    instanceSelector:
      enabled: true
    annotations: {}
    active:
      enabled: true
      annotations: {}
    standby:
      enabled: true
      annotations: {}
  ingress:
    enabled: false
    activeService: true # to the active node's service
    ingressClassName: ''
    pathType: Prefix
    hosts:
      - host: chart-example.local
        paths: []
    extraPaths: []
    tls: []
    labels: {}
    annotations: {}
  httproute: # of a Gateway
    enabled: false
    activeService: true
    hostnames: []
    parentRefs: []
    matches:
      - path:
          type: PathPrefix
          value: /
    filters: []
    additionalRules: []
    labels: {}
    annotations: {}
  route: # of OpenShift
    enabled: false
    activeService: true
    host: chart-example.local
    tls:
      termination: passthrough
    labels: {}
    annotations: {}
  serviceCA: # of OpenShift
    enabled: false
    secretName: vault-tls
    configMapName: service-ca-bundle
  networkPolicy:
    enabled: false
    egress: []
    ingress:
      - from:
          - namespaceSelector: {}
        ports:
          - port: 8200
            protocol: TCP
          - port: 8201
            protocol: TCP

  serviceAccount:
    create: true
    name: ''
    createSecret: false # with a token that never ends
    annotations: {}
    extraLabels: {}
    serviceDiscovery: # the Role for service_registration and storage "kubernetes"
      enabled: true
  authDelegator: # lets pods log in by their tokens
    enabled: true

  resources: {}
  affinity: |
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: {{ include "vault.name" . }}
              app.kubernetes.io/instance: {{ .Release.Name }}
              component: server
          topologyKey: kubernetes.io/hostname
  topologySpreadConstraints: []
  tolerations: []
  nodeSelector: {}
  priorityClassName: ''
  hostNetwork: false
  hostAliases: []
  shareProcessNamespace: false
  statefulSet:
    annotations: {}
    securityContext:
      pod: {}
      container: {}
  annotations: {}
  extraLabels: {}
  includeConfigAnnotation: false # true: a new configuration makes new pods, as it does where `replaces_pods` is set

  logLevel: ''
  logFormat: ''
  extraArgs: ''
  extraEnvironmentVars: {}
  extraSecretEnvironmentVars: [] # envName, secretName, secretKey
  extraVolumes: [] # older than `volumes`: type, name, path, defaultMode
  volumes: null
  volumeMounts: null
  extraInitContainers: null
  extraContainers: null
  extraPorts: null
  enterpriseLicense: # read by nothing here
    secretName: ''
    secretKey: license

ui:
  enabled: false # a service of its own
  serviceType: ClusterIP
  serviceNodePort: null
  externalPort: 8200
  targetPort: 8200
  activeVaultPodOnly: false
  publishNotReadyAddresses: true
  externalTrafficPolicy: Cluster
  serviceIPFamilyPolicy: ''
  serviceIPFamilies: []
  loadBalancerIP: null
  loadBalancerSourceRanges: []
  annotations: {}

# For the Prometheus Operator and Grafana. Without `authorization` the listener above gives metrics to who asks.
serverTelemetry:
  alerts: # Coffer: those of deploy/monitoring. All nodes are looked at then
    enabled: false
  dashboard: # Coffer
    enabled: false
    labels:
      grafana_dashboard: '1'
  serviceMonitor:
    enabled: false
    selectors: {} # release: prometheus
    interval: 30s
    scrapeTimeout: 10s
    tlsConfig: {}
    authorization: {}
    metricRelabelings: []
    matchLabels: {} # those of the active node's service, or of the headless one
  prometheusRules:
    enabled: false
    selectors: {}
    rules: []

# Puts secrets into pods with the annotations vault.hashicorp.com/…
injector:
  enabled: '-'
  replicas: 1
  port: 8080
  image:
    repository: ''
    tag: ''
    pullPolicy: IfNotPresent
  agentImage:
    repository: ''
    tag: ''
  agentDefaults:
    cpuLimit: 500m
    cpuRequest: 250m
    memLimit: 128Mi
    memRequest: 64Mi
    ephemeralLimit: null
    ephemeralRequest: null
    template: map
    templateConfig:
      exitOnRetryFailure: true
      staticSecretRenderInterval: ''
  externalVaultAddr: '' # older than global.externalVaultAddr
  authPath: auth/kubernetes
  logLevel: info
  logFormat: standard
  revokeOnShutdown: false
  metrics: # heeded by HashiCorp's image only
    enabled: false
  leaderElector:
    enabled: true
  livenessProbe: &injectorProbe
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 2
    successThreshold: 1
    timeoutSeconds: 5
  readinessProbe: *injectorProbe
  startupProbe:
    failureThreshold: 12
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 5
  webhook:
    failurePolicy: Ignore
    matchPolicy: Exact
    timeoutSeconds: 30
    namespaceSelector: {}
    objectSelector: |
      matchExpressions:
        - key: app.kubernetes.io/name
          operator: NotIn
          values: [{{ include "vault.name" . }}-agent-injector]
    annotations: {}
  failurePolicy: Ignore # these four are older than those of `webhook`
  namespaceSelector: {}
  objectSelector: {}
  webhookAnnotations: {}
  certs: # left out, the injector makes its own
    secretName: null
    caBundle: ''
    certName: tls.crt
    keyName: tls.key
  resources: {}
  extraEnvironmentVars: {}
  affinity: |
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: {{ include "vault.name" . }}-agent-injector
              app.kubernetes.io/instance: {{ .Release.Name }}
              component: webhook
          topologyKey: kubernetes.io/hostname
  topologySpreadConstraints: []
  tolerations: []
  nodeSelector: {}
  priorityClassName: ''
  annotations: {}
  extraLabels: {}
  hostNetwork: false
  service:
    annotations: {}
  serviceAccount:
    annotations: {}
  securityContext:
    pod: {}
    container: {}
  podDisruptionBudget: {}
  strategy: {}

# The provider for the Secrets Store CSI driver, which is installed by itself.
csi:
  enabled: false
  image:
    repository: ''
    tag: ''
    pullPolicy: IfNotPresent
  logLevel: info
  debug: false
  extraArgs: []
  hmacSecretName: ''
  hostNetwork: false
  volumes: null
  volumeMounts: null
  resources: {}
  priorityClassName: ''
  daemonSet:
    updateStrategy:
      type: RollingUpdate
      maxUnavailable: ''
    providersDir: /var/run/secrets-store-csi-providers
    kubeletRootDir: /var/lib/kubelet
    annotations: {}
    extraLabels: {}
    securityContext:
      pod: {}
      container: {}
  pod:
    annotations: {}
    extraLabels: {}
    tolerations: []
    nodeSelector: {}
    affinity: {}
  agent:
    enabled: true
    image:
      repository: ''
      tag: ''
      pullPolicy: IfNotPresent
    logLevel: info
    logFormat: standard
    extraArgs: []
    resources: {}
    securityContext:
      container:
        allowPrivilegeEscalation: false
        capabilities:
          drop: [ALL]
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
  serviceAccount:
    annotations: {}
    extraLabels: {}
  readinessProbe: &csiProbe
    failureThreshold: 2
    initialDelaySeconds: 5
    periodSeconds: 5
    successThreshold: 1
    timeoutSeconds: 3
  livenessProbe: *csiProbe
