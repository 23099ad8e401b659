package main

import (
	"maps"
	"path"
	"slices"
	"strings"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/lint"
	"helm.sh/helm/v3/pkg/lint/support"
)

const (
	notesFile = "NOTES.txt"
	separator = "\n---\n"

	// kubeVersion is the version of Kubernetes for which the manifests are generated: the oldest that has all their fields.
	kubeVersion = "v1.27.0"
)

// rendered has the output of each template, by the template's file name.
type rendered map[string]string

// render checks the values against the chart's schema, and executes its templates.
// Like `helm lint --strict`, it also fails if the linter has a warning.
func render(dir string, release chartutil.ReleaseOptions, values map[string]any) (rendered, error) {
	return renderFor(kubeVersion, dir, release, values)
}

// renderFor is render for a version of Kubernetes.
func renderFor(version, dir string, release chartutil.ReleaseOptions, values map[string]any) (rendered, error) {
	chart, err := loader.Load(dir)
	if err != nil {
		return nil, err
	}
	cluster := chartutil.DefaultCapabilities.Copy()
	cluster.KubeVersion = chartutil.KubeVersion{Version: version}
	scope, err := chartutil.ToRenderValues(chart, values, release, cluster)
	if err != nil {
		return nil, err
	}
	outputs, err := engine.Render(chart, scope)
	if err != nil {
		return nil, err
	}
	for _, message := range lint.AllWithKubeVersion(dir, values, release.Namespace, nil).Messages {
		if message.Severity >= support.WarningSev {
			return nil, message
		}
	}
	files := rendered{}
	for name, text := range outputs {
		files[path.Base(name)] = strings.TrimSpace(text)
	}
	return files, nil
}

// manifests returns all objects as one YAML stream.
func (r rendered) manifests() string {
	var documents []string
	for _, name := range slices.Sorted(maps.Keys(r)) {
		if name != notesFile && r[name] != "" {
			documents = append(documents, r[name])
		}
	}
	return strings.Join(documents, separator)
}
