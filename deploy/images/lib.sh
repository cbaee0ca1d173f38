# shellcheck shell=bash
# Images' names, and what their roots are put together from: programs of this machine, with the libraries that they need. Sourced, never run.

SYSROOT='' # what stands for / when images are built for another architecture

# full_image_name NAME: as containerd and the kubelet write it: `web` is docker.io/library/web:latest. An image under a short name would be
# found by nobody, and hide the one that is meant.
full_image_name() {
    local name=$1 path first
    path=${name%:*}
    [[ ${name##*/} == *:* ]] || path=$name
    first=${path%%/*}
    if [[ $path != */* || ($first != *[.:]* && $first != localhost) ]]; then
        path=docker.io/$path
    elif [[ $first == index.docker.io ]]; then
        path=${path#index.}
    fi
    [[ $path != docker.io/* || $path == */*/* ]] || path=docker.io/library/${path#*/}
    [[ ${name##*/} == *:* ]] && name=$path:${name##*:} || name=$path:latest
    if [[ ! $name =~ ^[A-Za-z0-9.-]+(:[0-9]+)?(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)+:[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$ ]]; then
        echo "\"$1\" is not a valid image name. Use lowercase letters and digits separated by . _ - or /, then a colon and a tag, as in web:1" >&2
        return 1
    fi
    echo "$name"
}

# short_image_name FULL_NAME: the shortest name that means the same image.
short_image_name() {
    local short
    for short in "${1#docker.io/library/}" "${1#docker.io/}" "$1"; do
        [[ $short == docker.io/* || $(full_image_name "$short") != "$1" ]] || break
    done
    echo "$short"
}

# fresh_rootfs FOLDER: an empty root with what nearly every program expects; $rootfs names it from now on.
fresh_rootfs() {
    rootfs=$1
    rm -rf "$rootfs"
    mkdir -p "$rootfs"/{etc,tmp,dev,proc,sys}
    chmod 1777 "$rootfs/tmp"
    printf 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\nnode:x:1000:1000:node:/app:/bin/false\n' >"$rootfs/etc/passwd"
    printf 'root:x:0:\nnogroup:x:65534:\nnode:x:1000:\n' >"$rootfs/etc/group"
}

# copy_program ROOTFS PROGRAM TARGET: a program and the shared libraries that it needs.
copy_program() {
    install -D -m 755 "$2" "$1/$3"
    copy_libraries_of "$1" "$2"
}

# copy_busybox ROOTFS: a shell and the usual tools.
copy_busybox() {
    local busybox=$BUSYBOX_PROGRAM copy
    copy=${SYSROOT:+$IMAGES/busybox}
    install -D -m 755 "${copy:-$busybox}" "$1/bin/busybox"
    mkdir -p "$1"/{root,usr/bin,usr/sbin,sbin,var,run}
    # One process for some 270 links. Every Debian has this much of Perl.
    "$busybox" --list | (cd "$1/bin" && perl -nle '$_ eq "busybox" or symlink "busybox", $_ or die "bin/$_: $!\n"')
}

# copy_node ROOTFS PROGRAM: Debian's Node.js reads some of its own modules from files, whose paths are in the program or its library.
copy_node() {
    local module debian_libraries
    # Debian's libraries have known versions and licences, so they are preferred to others that this machine finds first.
    debian_libraries=$(dirname "$(ldd "$BASH" | grep -oE '/[^ ]+/libc\.so\.6')")
    if LD_LIBRARY_PATH=$debian_libraries "$2" --version &>/dev/null; then local -x LD_LIBRARY_PATH=$debian_libraries; fi
    copy_program "$1" "$2" usr/bin/node
    { grep -aohE '/usr/share/nodejs/[[:alnum:]_./-]+\.js' "$2" "$1"/lib/*/libnode.so.* 2>/dev/null || true; } | sort -u | while read -r module; do
        [[ ! -e $SYSROOT$module ]] || install -D -m 644 "$SYSROOT$module" "$1$module"
    done
}

# copy_python ROOTFS PROGRAM: Python with its standard library, where this machine has them.
copy_python() {
    local library path
    path=$("$2" -c 'import sys; print(sys.executable)')
    path=$(readlink -f "$path")
    library=$("$2" -c 'import sysconfig; print(sysconfig.get_path("stdlib"))')
    copy_program "$1" "$path" "$path"
    mkdir -p "$1$library" "$1/usr/bin"
    [[ $path == /usr/bin/python3 ]] || ln -sfn "$path" "$1/usr/bin/python3"
    tar -C "$library" --exclude=__pycache__ --exclude=./test --exclude=./idlelib --exclude=./tkinter --exclude=./site-packages --exclude='./config-*' \
        -cf - . | tar -C "$1$library" -xf -
    copy_libraries_of "$1" "$library"/lib-dynload/*.so
}

# copy_libraries_of ROOTFS FILE...: the shared libraries that these programs need.
copy_libraries_of() {
    local file library
    for file in "${@:2}"; do
        if [[ -n $SYSROOT ]]; then
            libraries_for "$file" # of package/target.sh
        else
            { ldd "$file" 2>/dev/null || true; } | { grep -oE '/[^ ]+' || true; }
        fi
    done | sort -u | while read -r library; do
        [[ -e $1$library ]] || copy_library "$1" "$library"
    done
}

# copy_library ROOTFS PATH: this machine may find a library through /etc/ld.so.conf, which an image lacks. So one outside the usual
# directories also gets a link in /usr/lib.
copy_library() {
    local link=$1/usr/lib/${2##*/}
    install -D -m 755 "$SYSROOT$2" "$1$2"
    [[ $2 =~ ^(/usr)?/lib(64|/[^/]+-linux-gnu)?/[^/]+$ || -e $link || -L $link ]] || { mkdir -p "$1/usr/lib" && ln -s "$2" "$link"; }
}

# elf_files: reads paths, each ended by a null byte. For each 64-bit ELF program or shared library it prints the path and the dynamic loader
# that the file names (PT_INTERP; empty if none), each ended by a null byte.
elf_files() {
    perl -0 -ne '
        chomp;
        open(my $file, "<:raw", $_) or next;
        read($file, my $header, 64) == 64 or next;
        my ($magic, $type, $table, $entry_size, $entries) = unpack("a6 x10 v x14 Q< x14 v v", $header);
        next unless $magic eq "\x7fELF\2\1" && ($type == 2 || $type == 3);
        my $loader = "";
        for my $i (0 .. $entries - 1) {
            seek($file, $table + $i * $entry_size, 0) && read($file, my $entry, 40) == 40 or last;
            my ($kind, $offset, $size) = unpack("V x4 Q< x16 Q<", $entry);
            next unless $kind == 3 && $size <= 4096;
            seek($file, $offset, 0) && read($file, $loader, $size);
        }
        print $_, "\0", unpack("Z*", $loader), "\0";'
}

# copy_dependencies ROOTFS PATH...: the loaders and libraries of all programs and shared libraries at or below these paths. ldd alone is not
# enough: it calls a program that needs a loader but no library "statically linked".
copy_dependencies() {
    local file loader
    find -H "${@:2}" -type f -print0 | elf_files | while IFS= read -r -d '' file && IFS= read -r -d '' loader; do
        copy_libraries_of "$1" "$file"
        [[ $loader == /* ]] || continue
        loader=$(realpath -ms "$loader")
        if [[ -e $1$loader || $loader == /app/* ]]; then
            continue
        elif [[ -f $loader ]]; then
            install -D -m 755 "$loader" "$1$loader"
        else
            echo "Warning: $file needs the loader $loader, which this machine does not have. It will not start in the image." >&2
        fi
    done
}

# unpack_packages ROOTFS PACKAGE...: Debian packages with what they depend on, less what only their installation and other packages need:
# interpreters of scripts, compilers, accounts. Into a fresh root, before anything else: the C library is theirs. Nothing is installed here.
unpack_packages() {
    local folder=$1.packages packages package link
    rm -rf "$folder" && mkdir -m 755 "$folder"
    packages=$(packages_with_libraries "${@:2}")
    # The package lists may be absent or old.
    if [[ -z $packages ]] || ! (cd "$folder" && xargs apt-get download -qq <<<"$packages" 2>/dev/null); then
        apt-get update -qq >/dev/null
        packages=$(packages_with_libraries "${@:2}")
        if [[ -z $packages ]]; then
            echo "No such Debian package: ${*:2}" >&2
            return 1
        fi
        (cd "$folder" && xargs apt-get download -qq <<<"$packages")
    fi
    for package in "$folder"/*.deb; do
        dpkg -x "$package" "$1"
    done
    # From Debian 13 on all lies below /usr, and programs still ask for their loader in /lib64.
    for link in lib lib64; do
        [[ -e $1/$link || ! -e $1/usr/$link ]] || ln -s "usr/$link" "$1/$link"
    done
    rm -rf "$folder" "$1"/usr/share/{doc,info,lintian,locale,man} "$1"/etc/{init.d,systemd} "$1"/{,usr/}lib/systemd
}

# The names, or nothing when one is unknown. Followed are libraries, time zones, and parts of what was asked for: postgresql-15 of postgresql; of
# alternatives the first.
packages_with_libraries() {
    apt-cache depends --recurse --important "$@" 2>/dev/null | awk -v wanted="$*" '
        function stem(name) { sub(/-.*/, "", name); return name }
        function follow(name) {
            return name !~ /^<|^lib(llvm|perl)|-perl$/ && (name ~ /lib/ || name == "tzdata" || stem(name) in stems)
        }
        /^[^ ]/ { package = $1; known[package] }
        /Depends:/ { if (!other) needs[package] = needs[package] " " $2; other = /^ \|/ }
        END {
            count = split(wanted, queue, " ")
            for (i = 1; i <= count; i++) {
                if (!(queue[i] in known)) exit
                stems[stem(queue[i])]
                seen[queue[i]]
            }
            for (i = 1; i <= count; i++) {
                n = split(needs[queue[i]], list, " ")
                for (k = 1; k <= n; k++)
                    if (!(list[k] in seen) && follow(list[k])) {
                        seen[list[k]]
                        queue[++count] = list[k]
                    }
            }
            for (i = 1; i <= count; i++) print queue[i]
        }'
}
