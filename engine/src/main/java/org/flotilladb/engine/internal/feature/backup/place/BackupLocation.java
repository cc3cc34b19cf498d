package org.flotilladb.engine.internal.feature.backup.place;

/**
 * What a user has named as the target or the source of a backup: a whole place, or one file.
 *
 * @param name of the file; empty for the whole place
 */
public record BackupLocation(BackupPlace place, String name) {

    public static BackupLocation of(BackupPlace place) {
        return new BackupLocation(place, "");
    }

    public boolean isFile() {
        return !name.isEmpty();
    }

    public PlacedFile file() {
        return new PlacedFile(place, name);
    }

    @Override
    public String toString() {
        return isFile() ? place.locate(name) : place.toString();
    }
}
