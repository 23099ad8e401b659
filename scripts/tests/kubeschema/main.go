package main

import (
	"flag"
	"fmt"
	"os"

	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/strvals"
)

func main() {
	var release chartutil.ReleaseOptions
	values := map[string]any{}
	flag.StringVar(&release.Namespace, "namespace", "default", "the release's namespace")
	flag.BoolVar(&release.IsUpgrade, "is-upgrade", false, "render an upgrade instead of an installation")
	flag.Func("set", "set values, as in `replicas=5`", func(text string) error {
		return strvals.ParseInto(text, values)
	})
	flag.Func("f", "read values from a YAML `file`; later flags override earlier ones", func(file string) error {
		read, err := chartutil.ReadValuesFile(file)
		values = chartutil.MergeTables(read, values)
		return err
	})
	flag.Parse()
	if flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: kubeschema [FLAGS] RELEASE CHART")
		os.Exit(2)
	}
	release.Name = flag.Arg(0)
	release.IsInstall = !release.IsUpgrade

	files, err := render(flag.Arg(1), release, values)
	if err != nil {
		fmt.Fprintln(os.Stderr, "kubeschema:", err)
		os.Exit(1)
	}
	fmt.Println(files.manifests())
	fmt.Fprintln(os.Stderr, files[notesFile])
}
