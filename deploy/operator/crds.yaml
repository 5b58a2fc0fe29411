apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: vaultservices.vault.security.coreos.com
spec:
  group: vault.security.coreos.com
  scope: Namespaced
  names:
    kind: VaultService
    listKind: VaultServiceList
    plural: vaultservices
    singular: vaultservice
    shortNames: [vault]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.nodes
          statusReplicasPath: .status.nodes
          labelSelectorPath: .status.labelSelector
      additionalPrinterColumns:
        - { name: Nodes, type: integer, jsonPath: .spec.nodes }
        - { name: Active, type: string, jsonPath: .status.vaultStatus.active }
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              properties:
                nodes:
                  description: Number of nodes. Use an odd number.
                  type: integer
                  minimum: 1
                  maximum: 15
                  default: 1
                baseImage:
                  description: Image repository. A Vault image is replaced by Coffer's.
                  type: string
                  default: vault
                version:
                  description: Image tag. With a Vault image, the Vault API version to serve.
                  type: string
                pod:
                  type: object
                  properties:
                    resources:
                      description: Resource requests and limits of a node. They may be nested under the container name, vault.
                      type: object
                      properties:
                        requests: &quantities
                          type: object
                          additionalProperties: { x-kubernetes-preserve-unknown-fields: true } # 2, 0.5 or 500m
                        limits: *quantities
                        vault:
                          type: object
                          properties: { requests: *quantities, limits: *quantities }
                    securityContext:
                      description: Pod security context.
                      type: object
                      properties:
                        runAsNonRoot: { type: boolean }
                        runAsUser: { type: integer, format: int64 }
                        runAsGroup: { type: integer, format: int64 }
                        fsGroup: { type: integer, format: int64 }
                        fsGroupChangePolicy: { type: string }
                        supplementalGroups: { type: array, items: { type: integer, format: int64 } }
                        supplementalGroupsPolicy: { type: string }
                        seccompProfile: &profile
                          type: object
                          properties: { type: { type: string }, localhostProfile: { type: string } }
                        appArmorProfile: *profile
                        seLinuxChangePolicy: { type: string }
                        seLinuxOptions:
                          type: object
                          properties:
                            user: { type: string }
                            role: { type: string }
                            type: { type: string }
                            level: { type: string }
                        sysctls:
                          type: array
                          items: { type: object, properties: { name: { type: string }, value: { type: string } } }
                    serviceAccountName:
                      description: An existing service account, for example one with a cloud role for a KMS seal.
                      type: string
                    automountServiceAccountToken:
                      description: Mounts the account's token for the Kubernetes API. It is not mounted by default.
                      type: boolean
                    imagePullSecrets:
                      type: array
                      items: { type: object, required: [name], properties: { name: { type: string } } }
                    imagePullPolicy: { type: string, enum: [Always, IfNotPresent, Never] }
                    labels: &stringMap { type: object, additionalProperties: { type: string } }
                    annotations: *stringMap
                    env:
                      type: array
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: { type: string }
                          value: { type: string }
                          valueFrom:
                            type: object
                            properties:
                              secretKeyRef: &keyRef
                                type: object
                                required: [name, key]
                                properties:
                                  { name: { type: string }, key: { type: string }, optional: { type: boolean } }
                              configMapKeyRef: *keyRef
                              fieldRef:
                                type: object
                                properties: { apiVersion: { type: string }, fieldPath: { type: string } }
                    envFrom:
                      type: array
                      items:
                        type: object
                        properties:
                          prefix: { type: string }
                          secretRef: &objectRef
                            type: object
                            required: [name]
                            properties: { name: { type: string }, optional: { type: boolean } }
                          configMapRef: *objectRef
                    priorityClassName: { type: string }
                    nodeSelector: *stringMap
                    tolerations:
                      type: array
                      items:
                        type: object
                        properties:
                          key: { type: string }
                          operator: { type: string }
                          value: { type: string }
                          effect: { type: string }
                          tolerationSeconds: { type: integer, format: int64 }
                    topologySpreadConstraints:
                      type: array
                      items:
                        type: object
                        required: [maxSkew, topologyKey, whenUnsatisfiable]
                        properties:
                          maxSkew: { type: integer }
                          minDomains: { type: integer }
                          topologyKey: { type: string }
                          whenUnsatisfiable: { type: string }
                          nodeAffinityPolicy: { type: string }
                          nodeTaintsPolicy: { type: string }
                          matchLabelKeys: &strings { type: array, items: { type: string } }
                          labelSelector: &selector
                            type: object
                            properties:
                              matchLabels: *stringMap
                              matchExpressions: &expressions
                                type: array
                                items:
                                  type: object
                                  properties: { key: { type: string }, operator: { type: string }, values: *strings }
                    affinity:
                      description: A podAntiAffinity replaces the default one, which prefers a separate machine for each node.
                      type: object
                      properties:
                        nodeAffinity:
                          type: object
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: object
                              properties:
                                nodeSelectorTerms:
                                  type: array
                                  items: &nodeTerm
                                    type: object
                                    properties: { matchExpressions: *expressions, matchFields: *expressions }
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items: { type: object, properties: { weight: { type: integer }, preference: *nodeTerm } }
                        podAffinity: &podAffinity
                          type: object
                          properties:
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items: &podTerm
                                type: object
                                properties:
                                  topologyKey: { type: string }
                                  labelSelector: *selector
                                  namespaceSelector: *selector
                                  namespaces: *strings
                                  matchLabelKeys: *strings
                                  mismatchLabelKeys: *strings
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                { type: object, properties: { weight: { type: integer }, podAffinityTerm: *podTerm } }
                        podAntiAffinity: *podAffinity
                TLS:
                  type: object
                  properties:
                    static:
                      type: object
                      properties:
                        serverSecret:
                          description: A Secret with tls.crt and tls.key, or server.crt and server.key.
                          type: string
                        clientSecret:
                          description: A Secret with the CA certificate, in ca.crt or vault-client-ca.crt.
                          type: string
                backend:
                  description: External storage backend, used instead of Raft volumes.
                  type: object
                  properties:
                    consul:
                      type: object
                      properties:
                        address: { type: string }
                        path: { type: string }
                        scheme: { type: string, enum: [http, https] }
                configMapName:
                  description: A ConfigMap with additional server configuration in vault.hcl.
                  type: string
                storage:
                  description: The volume of each node. It cannot be changed.
                  type: object
                  properties:
                    size: { type: string, pattern: '^[0-9.]+[KMGTPE]?i?$', default: 10Gi }
                    storageClassName: { type: string }
                backup:
                  description: Automatic snapshots, with the parameters of sys/storage/raft/snapshot-auto/config.
                  type: object
                  required: [interval, path_prefix, storage_type]
                  properties:
                    interval: { type: string }
                    retain: { type: integer, minimum: 1 }
                    path_prefix: { type: string }
                    file_prefix: { type: string }
                    storage_type: { type: string, enum: [local, aws-s3] }
                    local_max_space: { type: integer, format: int64 }
                    aws_s3_bucket: { type: string }
                    aws_s3_region: { type: string }
                    aws_s3_endpoint: { type: string }
                    aws_s3_disable_tls: { type: boolean }
                    aws_s3_force_path_style: { type: boolean }
                    aws_s3_server_side_encryption: { type: boolean }
                    aws_s3_kms_key: { type: string }
                    credentialsSecret:
                      description: A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
                      type: string
            status:
              type: object
              properties:
                phase: { type: string }
                initialized: { type: boolean }
                serviceName: { type: string }
                clientPort: { type: integer }
                vaultStatus:
                  type: object
                  properties:
                    active: { type: string }
                    standby: { type: array, items: { type: string } }
                    sealed: { type: array, items: { type: string } }
                version: { type: string }
                updatedNodes: { type: array, items: { type: string } }
                nodes: { type: integer }
                labelSelector: { type: string }
                backupSchedule: { type: string }
                observedGeneration: { type: integer, format: int64 }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
                      observedGeneration: { type: integer, format: int64 }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: syncedsecrets.secrets.coffer
spec:
  group: secrets.coffer
  scope: Namespaced
  names:
    kind: SyncedSecret
    listKind: SyncedSecretList
    plural: syncedsecrets
    singular: syncedsecret
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Path, type: string, jsonPath: .spec.path }
        - { name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [path, role]
              properties:
                path:
                  description: API path of the secret without /v1/, such as secret/data/app.
                  type: string
                  minLength: 1
                role:
                  description: Auth method role that the service account logs in with.
                  type: string
                  minLength: 1
                serviceAccountName: { type: string, default: default }
                mountPath:
                  description: Mount path of the auth method.
                  type: string
                  default: kubernetes
                audience:
                  description: Audience of the service account token. It must match the role. Required with address.
                  type: string
                address:
                  description: Server address. The default is the address configured on the operator.
                  type: string
                  pattern: '^https?://.+'
                caCert:
                  description: CA certificates of the server, in PEM.
                  type: string
                namespace:
                  description: Coffer namespace.
                  type: string
                refreshInterval: { type: string, pattern: '^([0-9]+(s|m|h))+$', default: 1m }
                instantUpdates:
                  description: Sync immediately on change events. The role's policy must allow subscribing.
                  type: boolean
                target:
                  type: object
                  properties:
                    name: { type: string }
                    type: { type: string, default: Opaque }
                    keys:
                      description: Maps keys of the Kubernetes Secret to keys of the source secret. By default all keys are copied.
                      type: object
                      additionalProperties: { type: string }
            status:
              type: object
              properties:
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
                      observedGeneration: { type: integer, format: int64 }
