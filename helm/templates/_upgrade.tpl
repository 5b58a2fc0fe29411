{{/* Checks for changes that would lose data or availability. They run before any change and need cluster access. */}}

{{/*
Kubernetes rejects the removal of volumes, but only after the configuration has changed. The next pod to restart
would initialize a new, empty cluster, and clients would reach it.
*/}}
{{- define "vault.checkUpgrade" -}}
{{- $name := include "vault.fullname" . -}}
{{- $namespace := include "vault.namespace" . -}}
{{- with (lookup "apps/v1" "StatefulSet" $namespace $name).spec -}}
{{- $hint := printf "A value from the previous release may be missing: check `helm get values %s -n %s`" $.Release.Name $.Release.Namespace -}}
{{- $had := false -}}
{{- range .volumeClaimTemplates }}{{ if eq .metadata.name "data" }}{{ $had = true }}{{ end }}{{ end -}}
{{- $has := eq (include "vault.hasData" $) "true" -}}
{{- if ne $had $has -}}
{{- fail (printf "the nodes of %s store their data %s volumes, and these values would change that. %s" $name (ternary "in" "outside of" $had) $hint) -}}
{{- end -}}
{{- $wanted := int (include "vault.replicas" $) -}}
{{- $isDemoted := and (eq (add1 $wanted) (int64 .replicas)) (eq (toString $.Values.server.ha.raft.demotedNode) (printf "%s-%d" $name $wanted)) -}}
{{- if and $has $wanted (lt $wanted (int .replicas)) (not $isDemoted) -}}
{{- /* Nodes whose pods are removed stay Raft members and count as failed. */ -}}
{{- $harm := le (mul 2 $wanted) (int .replicas) | ternary "the cluster would lose quorum" "the others would count as failed, which blocks upgrades and risks quorum during a drain" -}}
{{- fail (printf "%s has %d nodes, of which %d would remain: %s. %s. To scale down, remove nodes one at a time: `operator raft demote`, an upgrade with server.ha.raft.demotedNode, `operator raft remove-peer`" $name (int .replicas) $wanted $harm $hint) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" if the new configuration labels pods, but the running pods neither label nor replace themselves. */}}
{{- define "vault.beginsToLabel" -}}
{{- $before := (lookup "v1" "ConfigMap" (include "vault.namespace" .) (printf "%s-config" (include "vault.fullname" .))).data -}}
{{- if and $before (eq (include "vault.mode" .) "ha") -}}
{{- $labels := "\\bservice_registration\"?[\\s:={]*\"kubernetes\"" -}}
{{- $did := regexMatch $labels (include "vault.withoutComments" (values $before | join "\n")) -}}
{{- if and (not $did) (regexMatch $labels (include "vault.withoutComments" (include "vault.config" .))) -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{/* Existing volumes can be decrypted only with their original seal key. */}}
{{- define "vault.checkKey" -}}
{{- $claim := printf "data-%s-0" (include "vault.fullname" .) -}}
{{- $isWanted := and (include "vault.hasData" .) (contains "COFFER_SEAL_KEY" (include "vault.config" .)) -}}
{{- if and $isWanted (lookup "v1" "PersistentVolumeClaim" (include "vault.namespace" .) $claim) -}}
{{- $secret := include "vault.setUpSecret" . -}}
{{- fail (printf "there is no Secret %s, whose seal-key decrypts the data in the volume %s. Restore it from your backup or from a running node (`printenv COFFER_SEAL_KEY`), set server.setUp.existingSecret, or delete the volumes" $secret $claim) -}}
{{- end -}}
{{- end -}}

{{/* "true" unless the chart is only rendered. Helm stores releases in Secrets, so it may list them. */}}
{{- define "vault.hasClusterAccess" -}}
{{- if lookup "v1" "Secret" .Release.Namespace "" -}}true{{- end -}}
{{- end -}}
