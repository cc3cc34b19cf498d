package harbor;

import org.springframework.boot.autoconfigure.SpringBootApplication;

@SpringBootApplication
public class Harbor {}
