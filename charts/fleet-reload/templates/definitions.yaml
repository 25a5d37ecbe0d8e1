{{- /* The CRDs are templates because Helm never upgrades the contents of crds/.
       They are included as text so that numbers are not reformatted. */}}
{{- if .Values.crds.install }}
{{- $ours := printf "\n  labels:%s" (include "fleet-reload.labels" . | nindent 4) }}
{{- if .Values.crds.keep }}{{ $ours = printf "%s\n  annotations:\n    helm.sh/resource-policy: keep" $ours }}{{ end }}
{{- range $path, $text := .Files.Glob "definitions/*.yaml" }}
{{- if or $.Values.externalConfig.enabled (not (contains "externalconfigs" $path)) }}
{{- $crd := toString $text }}
{{- /* Kubernetes 1.30 drops selectableFields, so a GitOps tool would always report a difference. */}}
{{- if semverCompare "<1.31.0-0" $.Capabilities.KubeVersion.Version }}
{{- $crd = regexReplaceAll " +selectableFields:\n( +- jsonPath: .*\n)+" $crd "" }}
{{- end }}
---
{{ $crd | replace "\nspec:\n  group:" (printf "%s\nspec:\n  group:" $ours) }}
{{- end }}
{{- end }}
{{- end }}
