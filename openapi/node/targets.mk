# The targets for the JavaScript library. scripts/clients.mk includes this file.

# ESLint runs as for the console. Its rules about names are off, because this version misreads classes, and tsc has them.
.PHONY: lint-node
lint-node:
	tsc -p openapi/node
	NODE_PATH=/usr/share/nodejs eslint --no-eslintrc -c openapi/node/eslintrc.json -f unix --ext .js,.mjs openapi/node scripts/tests/clienttest/drivers

# The CommonJS modules and the type declarations are generated from src, so they cannot differ from it. pack.mjs explains
# the entry points. tar writes the layout of npm pack, with fixed times and owners.
.PHONY: package-node
package-node:
	rm -rf bin/node
	mkdir -p bin/node/package $(PACKAGES)
	cp -R openapi/node/{README.md,LICENSE,src} bin/node/package
	tsc -p openapi/node/tsconfig.cjs.json --outDir bin/node/package/cjs
	node openapi/node/pack.mjs bin/node/package
	version=$$(node -p 'require("./openapi/node/package.json").version'); \
	tar -C bin/node -c --format=ustar --sort=name --mtime=2000-01-01T00:00Z --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX package \
	  | gzip -9n >$(PACKAGES)/witan-kv-$$version.tgz
