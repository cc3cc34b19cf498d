package org.flotilladb.testcontainers;

import com.github.dockerjava.api.exception.NotFoundException;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.ContainerFetchException;
import org.testcontainers.images.PullPolicy;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.TestcontainersConfiguration;

/** Finds the image of the nodes. No public registry has it, so users build it. */
final class FlotillaImage {
    private static final String PROPERTY = "flotilla.container.image";

    private FlotillaImage() {}

    /** The image that the configuration of Testcontainers names, or else the one of docs/deployment.md. */
    static DockerImageName configured() {
        return DockerImageName.parse(
                TestcontainersConfiguration.getInstance().getEnvVarOrProperty(PROPERTY, "flotilla"));
    }

    /** A name without a registry or an owner stands for a local image. Docker Hub lacks it, and a pull may retry for two minutes. */
    static boolean shouldPull(DockerImageName image) {
        if (image.getUnversionedPart().contains("/")) {
            return PullPolicy.defaultPolicy().shouldPull(image);
        }
        String name = image.asCanonicalNameString();
        try {
            DockerClientFactory.lazyClient().inspectImageCmd(name).exec();
            return false;
        } catch (NotFoundException e) {
            throw new ContainerFetchException("Docker has no image " + name + ". Build it in a checkout of Flotilla:"
                    + " 'mvn -Prelease -DskipTests package', then 'docker build -t " + name
                    + " -f packaging/Dockerfile server/target'. For another image, set " + PROPERTY
                    + " in testcontainers.properties.");
        }
    }
}
