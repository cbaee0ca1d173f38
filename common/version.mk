# Turns the file VERSION, which has the form 1.MINOR.PATCH-skiff.N, into macros.
VERSION_HEADER := $(BUILD)/gen/skiff_version.h

$(VERSION_HEADER): VERSION common/version.mk
	$(MAKE_FOLDER)
	@[[ $$(<$<) =~ ^(1\.([0-9]+)\.[0-9]+)-skiff\.[0-9]+$$ ]] || { echo "The file VERSION must hold one line such as 1.36.0-skiff.1" >&2; exit 1; }; \
	printf '#define SKIFF_VERSION "v%s"\n#define KUBERNETES_VERSION "v%s"\n#define KUBERNETES_MINOR %s\n' "$${BASH_REMATCH[@]}" >$@.$$$$ && mv -f $@.$$$$ $@
