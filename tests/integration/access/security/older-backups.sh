# shellcheck shell=bash disable=SC2154
# Part of security.sh: the backup that key-rotation.sh wrote before two rotations.
echo "-- a backup from before the rotations"
check "the other machines are switched off" eval 'on one systemctl stop skiff-{scheduler,controller-manager,apiserver} && cut_power worker && cut_power two'
check "a copy without keys is restored with the retired key" on one sh -ec "cd /root; tar -xf $old_backup store.db; ln -s /gone kubernetes
    tar -czf bare.tar.gz store.db kubernetes; skiff restore --yes $timeout bare.tar.gz"
comes_to "with its Secrets" '^fish$' read_secret one
check "the whole backup is restored" on one skiff restore --yes "$timeout" "$old_backup"
comes_to "with its Secrets" '^fish$' read_secret one
check_equal "and its own key" key1 "$(key_names one)"
