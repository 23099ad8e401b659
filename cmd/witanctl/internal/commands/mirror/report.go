package mirror

// report prints a step of the copy to standard output.
func (c *copier) report(status, format string, args ...any) error {
	if c.silent {
		return nil
	}
	c.progress.Clear()
	return c.app.Result(map[string]any{"status": status, c.unit(): c.state.Index}, format, args...)
}

func (c *copier) warnf(format string, args ...any) {
	c.progress.Clear()
	c.app.Warnf(format, args...)
}

// warnOncef prints only the first warning of each format.
func (c *copier) warnOncef(format string, args ...any) {
	if _, warned := c.warned.LoadOrStore(format, true); !warned {
		c.warnf(format, args...)
	}
}
